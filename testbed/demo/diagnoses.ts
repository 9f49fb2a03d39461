/** Reads the exporter's diagnosis of each consumer group, and compares two readings. */
import { z } from 'zod'
import { fetchText } from '../exporter/fetch-text.ts'

const diagnosis = z.object({
  id: z.string(),
  diagnosis: z.string(),
  label: z.string(),
  text: z.string(),
  isOverLimit: z.boolean().nullish(),
})
const response = z.object({ groups: z.array(diagnosis).default([]) })

/** By group. */
export type Diagnoses = ReadonlyMap<string, z.infer<typeof diagnosis>>

export async function readDiagnoses(metricsUrl: string, deadlineMs: number): Promise<Diagnoses> {
  const text = await fetchText(new URL('/api/v1/groups', metricsUrl).href, false, AbortSignal.timeout(deadlineMs))
  return new Map(response.parse(JSON.parse(text)).groups.map((group) => [group.id, group]))
}

/**
 * One line for each group that has a new diagnosis or has crossed its limit. Texts are not compared, because their
 * figures change all the time.
 */
export function diagnosisChanges(before: Diagnoses, after: Diagnoses): string[] {
  return [...after.values()]
    .filter(({ id, diagnosis, isOverLimit }) => {
      const old = before.get(id)
      return old?.diagnosis !== diagnosis || old.isOverLimit !== isOverLimit
    })
    .map(({ id, label, text, isOverLimit }) =>
      `group ${id}: ${label}${isOverLimit === true ? ', over its limit' : ''}. ${text}`.trimEnd(),
    )
}
