/** Checks that the figures of incidents and of availability survive an upgrade, which converts their stored form. */
import { z } from 'zod'

const topic = z.object({ topic: z.string(), unwritableSeconds: z.number() })
const incidentList = z.object({
  incidents: z.array(
    z.object({
      id: z.string(),
      impactSeconds: z.number().nullable(),
      topics: z.array(topic.extend({ unreadableSeconds: z.number(), partitions: z.number() })),
      groups: z.array(z.object({ group: z.string(), stalledSeconds: z.number() })).nullable(),
    }),
  ),
  availability: z.object({ observedSeconds: z.number(), topics: z.array(topic) }),
})

/** A report's figures can be as old as the last poll. */
const maxReportAgeSeconds = 15

type Figure = readonly [name: string, value: number]

/** The figures in a response of /api/v1/incidents that can only grow while an outage lasts. */
function figuresOf(response: unknown): readonly Figure[] {
  const { incidents, availability } = incidentList.parse(response)
  const named = (subject: string, figures: Readonly<Record<string, number>>): readonly Figure[] =>
    Object.entries(figures).map(([key, value]) => [`${key} of ${subject}`, value])
  return [
    ...incidents.flatMap(({ id, impactSeconds, topics, groups }) => [
      ...named(`incident ${id}`, { impactSeconds: impactSeconds ?? 0 }),
      ...topics.flatMap(({ topic: name, ...figures }) => named(`topic ${name} in incident ${id}`, figures)),
      ...(groups ?? []).flatMap(({ group, ...figures }) => named(`group ${group} in incident ${id}`, figures)),
    ]),
    ...named('availability', { observedSeconds: availability.observedSeconds }),
    ...availability.topics.flatMap(({ topic: name, ...figures }) => named(`topic ${name} in availability`, figures)),
  ]
}

/**
 * Compares two responses of /api/v1/incidents that were requested `elapsedSeconds` apart. Returns a finding for each
 * figure that has vanished or shrunk, and for each duration that has grown by more than that time.
 */
export function wrongFigures(before: unknown, after: unknown, elapsedSeconds: number): readonly string[] {
  const [saved, kept] = [figuresOf(before), new Map(figuresOf(after))]
  const wrong = saved.filter(([name, value]) => {
    const growth = (kept.get(name) ?? -1) - value
    return growth < 0 || (/^\w+Seconds /.test(name) && growth > elapsedSeconds + maxReportAgeSeconds)
  })
  console.log(`  the reports keep ${saved.length - wrong.length} of ${saved.length} figures`)
  return wrong.map(([name, value]) => `${name} was ${value}, and is ${kept.get(name) ?? 'missing'}`)
}
