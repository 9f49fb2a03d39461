/** Finds the option or subcommand that the user most likely meant by an unknown flag, variable, YAML key or word. */
import { distance } from 'fastest-levenshtein'
import { OPTION_NAMES, type OptionName } from '../options.ts'

/** The names that Kafka's tools, clients and other exporters use for each option, in lower case without punctuation. */
const otherNames: readonly (readonly [OptionName, string])[] = [
  [
    'kafka.server',
    'server servers host hosts broker brokers brokerlist bootstrap bootstrapbrokers bootstrapserver bootstrapservers kafka kafkaservers kafkabroker kafkabrokers kafkabootstrapserver kafkabootstrapservers kafkabrokerlist kafkahost kafkahosts kafkaurl kafkauri metadatabrokerlist',
  ],
  [
    'kafka.controller',
    'controller controllers bootstrapcontroller bootstrapcontrollers kafkacontrollers controllerquorumvoters controllerquorumbootstrapservers',
  ],
  [
    'zookeeper.server',
    'zookeeper zookeepers zk zkserver zkservers zkhost zkhosts zklist zkconnect zookeeperconnect zookeeperservers zookeeperhost zookeeperhosts',
  ],
  ['zookeeper.tls.enabled', 'zktlsauth'],
  ['zookeeper.tls.cert-file', 'zktlsauthcert'],
  ['zookeeper.tls.key-file', 'zktlsauthkey'],
  ['tls.enabled', 'tls ssl sslenabled securityprotocol kafkasecurityprotocol kafkatls kafkatlsenabled'],
  ['tls.ca-file', 'ca cacert cafile tlsca tlscacert truststore ssltruststorelocation sslcalocation kafkatlscafile'],
  ['tls.cert-file', 'cert certfile tlscert keystore sslkeystorelocation sslcertificatelocation kafkatlscertfile'],
  ['tls.key-file', 'key keyfile tlskey sslkeylocation kafkatlskeyfile'],
  ['sasl.enabled', 'sasl kafkasasl kafkasaslenabled'],
  ['sasl.username', 'user username sasluser saslusername sasljaasconfig kafkauser kafkausername kafkasaslusername'],
  ['sasl.password', 'password saslpass kafkapassword kafkasaslpassword'],
  ['web.listen-address', 'web listen listenaddress address bindaddr port webport httpport weblisten'],
  ['web.telemetry-path', 'location metricspath telemetrypath webpath'],
  ['topic.filter', 'topic topics topicwhitelist topicinclude'],
  ['topic.exclude', 'topicblacklist'],
  ['group.filter', 'group groups groupwhitelist groupinclude consumergroup consumergroups consumergroupwhitelist'],
  ['group.exclude', 'groupblacklist consumergroupblacklist'],
  ['group.granularity', 'granularity'],
  ['log.level', 'log verbose debug loglevel'],
  ['logs.kafka', 'logs logfile logfiles kafkalog kafkalogs'],
  ['config.file', 'c config configuration configfile'],
  ['command-config', 'clientproperties clientconfig consumerconfig producerconfig commandconfigfile properties'],
  ['controller-command-config', 'controllerconfig controllerproperties kafkacontrollercommandconfig'],
]

const maxTypos = 2

const byLetters: ReadonlyMap<string, OptionName> = new Map([
  ...otherNames.flatMap(([name, others]) => others.split(' ').map((other) => [other, name] as const)),
  ...OPTION_NAMES.map((name) => [lettersOf(name), name] as const),
])

function lettersOf(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z0-9]/g, '')
}

/**
 * Recognises another spelling (a variable used as a flag), a missing prefix (`client-id`), a missing word
 * (`kafka.retention`), and the names that other programs use.
 */
export function optionMeantBy(name: string): OptionName | undefined {
  const bare = name.replace(/^-*(KAFKA_HA_)?/i, '')
  const known = byLetters.get(lettersOf(bare))
  if (known !== undefined || bare.length > 60) return known
  const suffix = `.${bare.toLowerCase().replaceAll('_', '-')}`
  const [shortest] = OPTION_NAMES.filter((option) => option.endsWith(suffix)).sort((a, b) => a.length - b.length)
  if (shortest !== undefined) return shortest
  const words = wordsOf(bare)
  const longer = OPTION_NAMES.filter((option) => words.every((word) => wordsOf(option).includes(word)))
  return words.length > 1 && longer.length === 1 ? longer[0] : undefined
}

/** Whether the name is so close to an option or a section that it cannot be a piece of a secret. */
export function resemblesOption(name: string): boolean {
  const typed = name
    .slice(0, 200)
    .replace(/^-+/, '')
    .replace(/(^|\.)no-/, '$1')
  const depth = typed.split('.').length
  const isClose = (option: string): boolean => distance(typed, option.split('.', depth).join('.')) <= maxTypos
  return optionMeantBy(typed) !== undefined || OPTION_NAMES.some(isClose)
}

function wordsOf(name: string): string[] {
  return name.toLowerCase().split(/[^a-z0-9]+/)
}

const subcommandUsages = [
  'check',
  'status',
  'availability',
  'may-stop',
  'failover-test',
  'test-alert',
  'sidecar',
  'reload',
  'rules',
  'analyze FILE...',
]

/** The subcommand that a mistyped word most likely stands for, with its required arguments. */
export function subcommandMeantBy(word: string): string | undefined {
  const isClose = (usage: string): boolean => distance(word.toLowerCase(), usage.split(' ', 1)[0] ?? '') <= maxTypos
  return subcommandUsages.find(isClose)
}
