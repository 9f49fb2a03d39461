/** Calendar days in UTC, numbered from 1 January 1970. */

export const dayMs = 86_400_000
export const dayOf = (time: number): number => Math.floor(time / dayMs)
