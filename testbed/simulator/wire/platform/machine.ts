/** `node:os` and `node:perf_hooks` in the world: a machine that is never suspended and never busy. */
import { monoNow } from '../clock.ts'

export * from 'node:os'

export const uptime = (): number => monoNow() / 1_000

export const performance = { eventLoopUtilization: () => ({ active: 0, idle: monoNow() }) }

export const networkInterfaces = (): object => ({})
