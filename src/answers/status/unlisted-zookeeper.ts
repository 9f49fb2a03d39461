/** Says which option makes the exporter watch the ZooKeeper of a cluster, if no server is listed. */
import { brokerValues } from '../../engine/questions/migration/settings.ts'
import { needsZookeeperListed, zookeeperOfBrokers } from '../../engine/questions/quorum/unlisted.ts'
import type { State } from '../../engine/store.ts'
import { shownFaults } from '../../engine/tracking/faults/faults.ts'
import { addressText } from '../../model/helpers/address.ts'
import { optionWithValue, type OptionName } from '../../model/text/option-names.ts'
import { isPrintable } from '../../wording/commands.ts'
import { code } from '../../wording/sentences.ts'
import type { TypedFinding } from './finding.ts'

export const unlistedText = 'ZooKeeper is not listed, so the exporter cannot alert on its quorum.'

/** The note that ZooKeeper is not listed. Empty while a finding about an unproven quorum has the same advice. */
export function unlistedZookeeperNotes(state: State, option: OptionName): readonly TypedFinding[] {
  const uncertainties = shownFaults(state, ['quorum_suspect', 'quorum_unwatched'])
  if (!needsZookeeperListed(state) || uncertainties.some(({ detail }) => detail.kind === 'zookeeper')) return []
  return [{ kind: 'unlisted_zookeeper', severity: 'note', text: unlistedText, advice: listingAdvice(state, option) }]
}

export const bareListingAdvice = (option: OptionName): string =>
  `Set ${option('zookeeper.server')} to watch the ZooKeeper servers.`

export function listingAdvice(state: State, option: OptionName): string {
  const { servers = [], chroot = '/' } = zookeeperOfBrokers(state) ?? {}
  const value = servers.map(addressText).join(',') + (chroot === '/' ? '' : chroot)
  const usesTls = brokerValues(state, 'zookeeper.ssl.client.enable').includes('true')
  const tls = usesTls ? `The brokers reach ZooKeeper with TLS, so set ${option('zookeeper.tls.enabled')} too. ` : ''
  return servers.length > 0 && isPrintable(value, 2_000)
    ? `${tls}To watch ZooKeeper, add ${code(optionWithValue(option('zookeeper.server'), value))}.`
    : tls + bareListingAdvice(option)
}
