/**
 * When each recorded cluster had an outage or no quorum, in seconds. `--update` does not write this table, so it cannot
 * accept a false outage or a missed one. It is model-labelled, from the recorded faults and Kafka's recorded responses.
 */
type Outage = readonly [from: number, until: number, what: string]

const outages: Readonly<Record<string, readonly Outage[]>> = {
  'kraft-blocked-link': [[11, 40, 'broker 3 cannot fetch']],
  'kraft-elr': [
    [62, 154, 'both replicas stop'],
    [154.7, 268, 'broker 2 is killed'],
  ],
  'kraft-night': [
    [5, 52, 'brokers fail'],
    [52.9, 57, 'broker 4 is killed'],
    [89, 94, 'no quorum'],
    [118, 148, 'payments is under min ISR'],
    [151, Infinity, 'no quorum'],
  ],
  'kraft-quorum-lost': [
    [8, 21, 'the first kill'],
    [23, 79, 'the second kill'],
  ],
  'kraft-rolling-canary': [],
  'zk-data-loss': [[20, 46, 'the last in-sync replica is killed']],
  'zk-election-loss': [[14.8, Infinity, 'the last in-sync replica is killed']],
  'zk-hung-disk-canary': [[10, 95, 'a disk hangs']],
  'zk-min-isr': [[51, 76, 'partitions are under min ISR']],
  'zk-night': [
    [4.1, 4.5, 'payments is under min ISR'],
    [33, 70, 'all brokers are down'],
  ],
  'zk-quorum-lost': [[65, 121, 'no quorum']],
  'zk-reload-canary': [],
  'zk-state-file': [[37, 74, 'the other brokers stop']],
  'zk-two-kills': [
    [17, 36, 'the first kill'],
    [57, 88, 'the second kill'],
  ],
}

/** The critical verdicts and unavailable partitions outside the outages, and the outages without one. */
export function wrongVerdicts(name: string, timeline: string): readonly string[] {
  const known = outages[name]
  if (known === undefined) return [`outages.ts lacks ${name}`]
  const critical = timeline.split(/^@ /m).flatMap((moment) => {
    const text = /^(?:verdict = critical|kafka_ha_unavailable_partitions = [1-9]).*/m.exec(moment)?.[0]
    return text === undefined ? [] : [{ at: Number.parseFloat(moment), text }]
  })
  const covers = ([from, until]: Outage, at: number): boolean => from <= at && at <= until
  return [
    ...critical
      .filter(({ at }) => !known.some((outage) => covers(outage, at)))
      .map(({ at, text }) => `${at} s: ${text}`),
    ...known.filter((outage) => !critical.some(({ at }) => covers(outage, at))).map(([, , what]) => `missed: ${what}`),
  ]
}
