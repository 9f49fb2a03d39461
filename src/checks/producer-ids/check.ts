/** Warns when clients keep creating producers, whose ids fill the brokers' heap. */
import type { Check, CheckFault } from '../check.ts'
import { memory } from './history.ts'
import { producerIdFloodText, coverageText } from './text.ts'
import { type ProducerIdFlood, producerIdRate, producerIdFlood, isFloodOver, producerIdCoverage } from './verdict.ts'

const flood = {
  detect: producerIdFlood,
  forecasts: { resource: 'producer_ids', coverage: (situation) => coverageText(producerIdCoverage(situation)) },
  severity: 'warning',
  forStop: { harmless: 'every replica already holds the same producer ids' },
  withoutBrokers: true,
  shows: 'text',
  text: (floods) => floods.map(producerIdFloodText),
  alert: {
    name: 'KafkaProducerIdFlood',
    summary: "Clients keep creating producers, whose ids fill the brokers' heap.",
    severity: 'warning',
    component: 'kafka',
    agreement: 'any',
    forMs: 30_000,
    isOver: isFloodOver,
    ifUnknown: { isObservable: ({ sources }) => sources.has('logs') || sources.has('znodes') },
    when: 'clients have taken about 20 producer ids a second or more for at least 9 minutes',
    title: () => 'flood of producer ids',
    otherwise: 'Find the application that creates a producer for each record or request.',
  },
} as const satisfies CheckFault<ProducerIdFlood>

export const producerIds = {
  memory,
  faults: { producer_id_flood: flood },
  series: [
    {
      name: 'kafka_ha_producer_ids_per_second',
      help: 'New producer ids a second over the last 3 to 9 minutes, counted in blocks of 1,000. Needs ZooKeeper, or logs that have shown a block.',
      aggregate: 'max',
      labels: [],
      samples: (situation) => {
        const rate = producerIdRate(situation)
        return [{ value: rate && Math.round(rate * 10) / 10 }]
      },
    },
  ],
} satisfies Check
