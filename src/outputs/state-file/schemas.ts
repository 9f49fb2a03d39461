/** Schemas and encodings that several sections of the state file share. */
import * as z from 'zod'
import { exitCauseText } from '../../answers/incidents/exit-cause-text.ts'
import type { Instant } from '../../model/time/instant.ts'
import type { ServerExit } from '../../engine/subjects/brokers/exit-causes.ts'

/** Converts the file's times to `mono` ms. If the clock is now before `writtenAt`, no time is taken to have passed. */
export function monoAfterRestart(writtenAt: number, now: Instant): (wall: number) => number {
  return (wall) => now.mono - Math.max(0, Math.max(now.wall, writtenAt) - wall)
}

export const savedExitCause = z.enum(Object.keys(exitCauseText) as ServerExit['cause'][])
