/**
 * The wording for an exporter that can use no broker, and for a configured ZooKeeper or controller address that does
 * not lead to the cluster's quorum.
 */
import { mayHaveRegisteredBrokers } from '../../engine/questions/brokers/presence.ts'
import { lostLogCaution, possibleLossCaution } from '../advice/metadata-steps.ts'
import { quorumToStart, recoverQuorum } from '../advice/recovery.ts'
import { noRestartWithoutQuorum } from '../advice/shared-cautions.ts'
import { adviceOf } from '../advice/step-text.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import type { ClientFiles } from '../../model/settings/client-files.ts'
import type { OptionName } from '../../model/text/option-names.ts'
import type { Failure } from '../../model/helpers/result.ts'
import { brokers, capitalize, list } from '../../model/text/text.ts'
import type { WrongChroot } from '../../model/facts/znodes.ts'
import type { AccessCause, NoAccess, ReportedBrokers } from '../../engine/tracking/faults/no-access.ts'
import type { WrongQuorumAddress } from '../../engine/tracking/faults/setup.ts'
import type { Situation } from '../../engine/situation.ts'
import { localLimitAdvice } from './local-limit.ts'
import { failureText } from './servers.ts'
import type { ServiceTraits } from '../../model/facts/service.ts'
import type { Wording } from '../../wording/sentences.ts'

/** The advice for a listener that accepts connections and sends nothing. It names only the options that are not set. */
function closedListenerAdvice(option: OptionName, files: ClientFiles | undefined): string {
  const needs = { 'tls.enabled': 'TLS', 'sasl.enabled': 'authentication' }
  const unset = (['tls.enabled', 'sasl.enabled'] as const).filter((name) => files?.enabled?.includes(name) !== true)
  const other = 'another service, or a proxy whose brokers are down'
  if (unset.length === 0) return `The listener may be ${other}.`
  const [what, options] = [unset.map((name) => needs[name]), unset.map((name) => option(name))]
  return `The listener may require ${what.join(' or ')} (${options.join(', ')}). It may also be ${other}.`
}

const remedies = (
  option: OptionName,
  { isManaged }: ServiceTraits,
  files: ClientFiles | undefined,
): Readonly<Record<AccessCause, string>> => ({
  controller_port: `This is a KRaft controller's port. Use a broker's port in ${option('kafka.server')}, and this port in ${option('kafka.controller')}.`,
  not_kafka: `This is not a Kafka listener: correct the port in ${option('kafka.server')}.`,
  tls_required: `Set ${option('tls.enabled')}, or use the port of a listener without TLS.`,
  tls_not_offered: `This listener does not use TLS: unset ${option('tls.enabled')}, or use the port of a TLS listener.`,
  wrong_host_name: `The broker's certificate is for another host name: use that name in ${option('kafka.server')} or ${option('tls.server-name')}.`,
  own_certificate: 'Renew that certificate, or correct the clock. Until then, the state of Kafka is not known.',
  client_certificate: `The broker requires a client certificate that it trusts: set ${option('tls.cert-file')} and ${option('tls.key-file')}.`,
  certificate_expired: `If the CA in ${option('tls.ca-file')} has expired, update that file. Otherwise ${isManaged ? 'ask the provider to renew' : 'renew'} the broker's certificate, or correct the clock.`,
  unknown_ca: `Set ${option('tls.ca-file')} to the CA certificate that signed the broker's certificate.`,
  tls: `Check the certificates: ${option('tls.ca-file')}, ${option('tls.cert-file')} and ${option('tls.key-file')}.`,
  sasl_not_offered: `This listener does not use SASL authentication: unset ${option('sasl.enabled')}, or use the port of a SASL listener.`,
  wrong_mechanism: `Set ${option('sasl.mechanism')} to one that the broker offers.`,
  local_limit: localLimitAdvice,
  throttled:
    'The credentials are not the cause. If this lasts, raise reconnect.backoff.ms of clients that reconnect often, or use larger brokers.',
  login_unanswered:
    "Check the brokers' identity provider, such as LDAP or the OAuth server. The exporter tries again by itself.",
  no_credentials: "Fix the exporter's authentication. Until then, the state of Kafka is not known.",
  kerberos:
    "The KDC accepted the principal. Check that the clocks of this host, the KDC and the broker agree, and that the broker's keytab has the newest keys.",
  aws_iam: "Check the AWS credentials and this host's clock, and that the IAM role allows kafka-cluster:Connect.",
  auth: `Check ${option('sasl.username')} and the password.`,
  closed_in_handshake: `Check whether the listener uses TLS (${option('tls.enabled')}) and accepts the client certificate (${option('tls.cert-file')}). It may also be a proxy whose brokers are down.`,
  closed: closedListenerAdvice(option, files),
  hung: `Check whether the broker is overloaded or paused. ${closedListenerAdvice(option, files)}`,
  protocol: `Check that the address in ${option('kafka.server')} belongs to a broker.`,
  unknown_host: `Correct the host name in ${option('kafka.server')}, or check that it resolves on this host.`,
  refused: `${isManaged ? "Check the cluster in the provider's console" : 'Start Kafka'}, or correct the address in ${option('kafka.server')}.`,
  unreachable: `Check ${option('kafka.server')}, that the host is up, and that no firewall blocks the exporter.`,
})

/**
 * The keys of a Java client's properties file that stand for the TLS options in `remedies`. The advice names them too,
 * because those options take no JKS store.
 */
const storeKeys: Readonly<Partial<Record<AccessCause, string>>> = {
  client_certificate: 'ssl.keystore.location',
  certificate_expired: 'ssl.truststore.location',
  unknown_ca: 'ssl.truststore.location',
  tls: 'ssl.truststore.location and ssl.keystore.location',
}

function storeHint(cause: AccessCause, files: ClientFiles | undefined): string {
  const keys = storeKeys[cause]
  if (keys === undefined || files?.ofExporter === undefined || files.hasJavaKeys !== true) return ''
  return ` In ${files.ofExporter}, see ${keys}.`
}

export function noAccessText(noAccess: NoAccess, option: OptionName, situation: Situation): Wording {
  const { worst, isTotalOutage, reported, isAnyUnlisted, isOnlyAddress } = noAccess
  const { judgement, clientFiles } = situation
  const registered = isTotalOutage ? ' No broker is registered in ZooKeeper.' : ''
  if (worst === undefined) return { text: `No broker has answered yet.${registered}` }
  const { address, failure, cause, isProof } = worst
  const text = isProof
    ? `The exporter cannot talk to ${address}: ${failureText(failure)}.`
    : `No broker answers: ${noAnswerText(address, failure)}.`
  // Without a quorum, brokers hang or cannot start. That explains unresponsive brokers better than a wrong setting
  // does.
  const lost = isProof ? undefined : lostQuorum(situation)
  if (lost !== undefined) {
    const steps = adviceOf(recoverQuorum(situation, lost), situation, option)
    return { text, advice: `${steps} ${noRestartWithoutQuorum('running brokers').text}` }
  }
  if (!isProof && quorumToStart(situation) !== undefined) {
    const steps = adviceOf(recoverQuorum(situation, 'zookeeper'), situation, option)
    return {
      text,
      advice: `${steps} If it is running, correct ${option('zookeeper.server')} and ${option('kafka.server')}.`,
    }
  }
  const mayHaveOldSessions = cause === 'refused' && mayHaveRegisteredBrokers(situation)
  const remedy = mayHaveOldSessions
    ? `Check the address in ${option('kafka.server')}. If the brokers have crashed, wait for their ZooKeeper sessions to expire: a broker that starts earlier exits again.`
    : remedies(option, judgement.service, clientFiles)[cause] + storeHint(cause, clientFiles)
  if (!isProof && reported !== undefined) {
    const them = reported.ids.length === 1 ? 'it' : 'them'
    return isAnyUnlisted
      ? {
          text: `No listed broker answers: ${noAnswerText(address, failure)}. ${reportedText(reported)}`,
          advice: `List ${them} in ${option('kafka.server')}, with the address of a listener that the exporter can reach.`,
        }
      : {
          text: `${text} ${reportedText(reported)}`,
          advice: `If ${option('kafka.server')} lacks ${brokers(reported.ids)}, add ${them}. Otherwise: ${remedy}`,
        }
  }
  const mayOthersRun = !isProof && isOnlyAddress && !isTotalOutage && !judgement.service.isManaged
  const advice = mayOthersRun
    ? `Only this address is listed. If other brokers run, add them to ${option('kafka.server')}. Otherwise: ${remedy}`
    : remedy
  return { text: `${text}${registered}`, advice }
}

function reportedText({ by, ids }: ReportedBrokers): string {
  const where = by === 'zookeeper' ? 'registered in ZooKeeper' : 'fetching metadata from the controllers'
  return `${capitalize(brokers(ids))} ${ids.length === 1 ? 'is' : 'are'} ${where}.`
}

function noAnswerText(address: string, { reason, detail }: Failure): string {
  if (reason === 'refused') return `nothing listens at ${address}`
  if (reason === 'hung') return `${address} accepts connections but does not answer`
  return reason === 'timeout' ? `the connection to ${address} timed out` : `${address} cannot be reached (${detail})`
}

export function quorumAddressText(wrong: WrongQuorumAddress, option: OptionName): Wording {
  switch (wrong.is) {
    case 'load_balanced':
      return {
        text: `Several ZooKeeper servers answer at ${wrong.address}, so their leader and the failure margin are not known.`,
        advice: `List each server in ${option('zookeeper.server')}.`,
      }
    case 'wrong_chroot': {
      const { holds, configured, hasLostData } = wrong.chroot
      const what = holds === 'no_kafka' ? 'No Kafka' : 'Another Kafka cluster'
      const where = configured === '/' ? "ZooKeeper's root" : `the chroot ${configured} in ZooKeeper`
      if (hasLostData) {
        return {
          text: `This cluster's data is gone from ${where}.`,
          advice: `If the brokers still use this ensemble, restart none of them. Otherwise correct ${option('zookeeper.server')}.`,
        }
      }
      return { text: `${what} found at ${where}.`, advice: chrootAdvice(wrong.chroot, option) }
    }
    case 'other_controllers':
      return {
        text: `The cluster id at ${list(wrong.addresses)} is not the brokers'.`,
        advice: `If the brokers' controller.quorum.* settings name other controllers, correct ${option('kafka.controller')}. ${possibleLossCaution('kraft').text}`,
      }
    case 'lost_log':
      return {
        text: "The controllers have lost committed metadata: their log's high watermark has fallen.",
        advice: lostLogCaution.text,
      }
    case 'moved':
      return {
        text: `No voter of the KRaft quorum is at ${list(wrong.from)} any more.`,
        advice: `Set ${option('kafka.controller')} to ${list(wrong.to)}.`,
      }
  }
}

function chrootAdvice({ configured, actual }: WrongChroot, option: OptionName): string {
  if (actual === '/') return `Remove the chroot ${configured} from ${option('zookeeper.server')}.`
  if (actual === undefined)
    return `If the brokers' zookeeper.connect has another chroot or other servers, correct ${option('zookeeper.server')}. ${possibleLossCaution('zookeeper').text}`
  if (configured === '/') return `Add the chroot ${actual} at the end of ${option('zookeeper.server')}.`
  return `In ${option('zookeeper.server')}, replace ${configured} with the chroot ${actual}.`
}
