/**
 * The sentences for faults in the exporter's own setup: addresses that lead to the wrong server, and missing ACLs.
 */
import { asFlag, type OptionName } from '../../model/text/option-names.ts'
import type { AddressProblem, AddressProblemName } from '../../engine/subjects/brokers/addresses.ts'
import type { HiddenResources } from '../../engine/subjects/brokers/access.ts'

/** The ACLs that the exporter's principal may lack, named as an administrator grants them. */
export const missingAclTexts = {
  hiddenTopics: 'Describe on topics: some topics are hidden',
  topicConfigs: 'DescribeConfigs on topics: min.insync.replicas is not known',
  brokerConfigs: 'DescribeConfigs on the cluster: broker configs are not known',
  groups: 'Describe on the groups: committed offsets and consumer lag are not known',
  reassignments: 'Describe on the cluster: reassignments are not known',
} as const satisfies Record<keyof HiddenResources, string>

export interface AddressAdvice {
  /** The problem as the status page and the log describe it. */
  readonly description: string
  readonly todo: string
}

const controllerPortTodo = (option: OptionName): string =>
  `use a broker's port in ${option('kafka.server')}, and this port in ${option('kafka.controller')}`

export const addressAdvice: Readonly<Record<AddressProblemName, AddressAdvice>> = {
  controller_port: {
    description: 'the address belongs to a KRaft controller, not to a broker',
    todo: controllerPortTodo(asFlag),
  },
  not_kafka: {
    description: 'the address is not a Kafka listener',
    todo: 'correct the port',
  },
  other_cluster: {
    description: 'the address belongs to another cluster, which is not monitored',
    todo: 'run one exporter for each cluster',
  },
  shared: {
    description: 'several brokers advertise the same address, so the exporter cannot distinguish them',
    todo: 'give each broker its own address in advertised.listeners, or run the exporter where it can reach each broker',
  },
  other_broker: {
    description: 'one broker advertises the address, but a different broker answers there',
    todo: 'check advertised.listeners and any proxy or load balancer at this address',
  },
  advertised_unreachable: {
    description: 'the bootstrap server answers, but the advertised addresses are unreachable from this host',
    todo: 'check advertised.listeners, or run the exporter where the advertised addresses can be reached',
  },
}

const maxNamed = 5

export interface ReportedProblem extends AddressAdvice {
  readonly problem: AddressProblemName
  /**
   * The first few addresses with this problem. Each is followed by the brokers that advertise it, or by the cluster
   * that answers at that address.
   */
  readonly addresses: string
}

/** Groups address problems by kind, because one wrong setting usually affects every broker. */
export function reportedProblems(problems: readonly AddressProblem[], option = asFlag): readonly ReportedProblem[] {
  return [...new Set(problems.map(({ problem }) => problem))].sort().map((problem) => {
    const found = problems.filter((candidate) => candidate.problem === problem).map(nameOf)
    const more = found.length > maxNamed ? ` and ${found.length - maxNamed} more` : ''
    const todo = problem === 'controller_port' ? controllerPortTodo(option) : addressAdvice[problem].todo
    return { problem, ...addressAdvice[problem], todo, addresses: found.slice(0, maxNamed).join(', ') + more }
  })
}

function nameOf({ address, brokers, clusterId }: AddressProblem): string {
  if (clusterId !== undefined) return `${address} (cluster ${clusterId})`
  if (brokers.length === 0) return address
  const ids = brokers.length > maxNamed ? `${brokers.length} brokers` : `broker ${brokers.join(', ')}`
  return `${address} (${ids})`
}
