/** The ids of incidents, and how many incidents can be looked up by id. */

/** The most incidents that are kept. It bounds the state file and the heap, however often the cluster fails. */
export const maxIncidentRecords = 300

interface Identified {
  readonly id: string
  readonly aliases: readonly string[]
}

/** The start in UTC, such as `20261226-031204`, with a suffix if another incident already has that id. */
export function newId(from: number, others: readonly Identified[]): string {
  const time = new Date(from).toISOString().slice(0, 19).replaceAll(/[-:]/g, '').replace('T', '-')
  const taken = new Set(others.flatMap(({ id, aliases }) => [id, ...aliases]))
  let id = time
  for (let number = 2; taken.has(id); number++) id = `${time}-${number}`
  return id
}

/** The time that an id from `newId` names. undefined for any other text. */
export function startOfId(id: string): number | undefined {
  const iso = id.replace(/^(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)(?:-\d+)?$/, '$1-$2-$3T$4:$5:$6Z')
  const start = iso === id ? Number.NaN : Date.parse(iso)
  return Number.isNaN(start) ? undefined : start
}
