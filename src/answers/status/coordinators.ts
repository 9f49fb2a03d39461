/** The wording for consumer groups and transactions that are stalled, and for coordinators that are loading. */
import type { Wording } from '../../wording/sentences.ts'
import { brokers, count, nameText } from '../../model/text/text.ts'
import type { ShownFault } from '../../engine/tracking/faults/faults.ts'
import type { StalledGroup } from '../../engine/subjects/groups/stalled-groups.ts'

export function stalledGroupTexts(all: readonly StalledGroup[]): readonly Wording[] {
  return [...Map.groupBy(all, ({ cause }) => cause)].map(([cause, groups]) => stalledGroups(cause, groups))
}

const keepRunning = 'Wait, and do not restart a broker that is loading: the next coordinator would have to start over.'

function stalledGroups(cause: StalledGroup['cause'], groups: readonly StalledGroup[]): Wording {
  const names = groups.slice(0, 3).map(({ id }) => nameText(id))
  const more = groups.length > names.length ? ', ...' : ''
  const [are, their] = groups.length === 1 ? ['is', 'its'] : ['are', 'their']
  const stalled = `${count(groups.length, 'consumer group')} ${are} stalled (${names.join(', ')}${more})`
  const partitions = `${their} partition${groups.length === 1 ? '' : 's'} of __consumer_offsets`
  switch (cause) {
    case 'unwritable':
      return { text: `${stalled}: ${partitions} cannot be written.` }
    case 'loading': {
      const loading = [...new Set(groups.flatMap(({ loadingBroker }) => loadingBroker ?? []))]
      const where = loading.length === 0 ? '' : ` on ${brokers(loading)}`
      return { text: `${stalled}: ${their} coordinator${where} is still loading offsets.`, advice: keepRunning }
    }
    case 'not_loaded': {
      const advice =
        "If the stall lasts, search the coordinator's log for a failed load, then move the leadership of that partition."
      return { text: `${stalled}: the leader of ${partitions} does not act as coordinator.`, advice }
    }
  }
}

export function stalledTransactionsText({ stalled, all }: ShownFault<'transactions_stalled'>['detail']): Wording {
  const share = stalled === all ? 'Transactions' : 'Some transactions'
  return { text: `${share} are stalled: ${stalled} of ${all} partitions of __transaction_state cannot be written.` }
}

export function slowLoadTexts(faults: readonly ShownFault<'coordinator_loading'>[]): readonly Wording[] {
  return [...Map.groupBy(faults, ({ detail }) => detail)].map(([kind, loads]) => {
    const where = brokers(loads.flatMap((load) => load.brokers))
    if (kind === 'share') {
      const text = `The share coordinator on ${where} does not respond: its share groups wait.`
      return { text, advice: `It may still be loading. ${keepRunning}` }
    }
    const clients = kind === 'group' ? 'consumer groups' : 'transactional producers'
    return { text: `The ${kind} coordinator on ${where} is still loading: its ${clients} wait.`, advice: keepRunning }
  })
}
