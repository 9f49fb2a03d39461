/** Whether a request for topic metadata is unanswered, at a broker or at a bootstrap server. */
import type { Situation } from '../situation.ts'

export function isMetadataUnanswered({ view }: Pick<Situation, 'view'>): boolean {
  const requests = [...(view.liveness?.value.unanswered?.values() ?? [])].flat()
  return requests.some(({ subject }) => subject === 'topics')
}
