import { cpuMsOf, cpuMsSince, isCheap } from '../../../testbed/helpers/cpu.ts'
import { Prng } from '../../../testbed/helpers/prng.ts'
import { hostile } from './mutations.ts'
import type { Target } from './targets.ts'

/** The limits for decoding one response, whatever sizes it announces: CPU time, and a fixed allowance of memory. */
export const maxMs = 100
const maxBytes = 4 * 1024 * 1024
/**
 * The additional memory allowed per response byte, for the columns, their unsorted copies, and the topic and broker
 * objects.
 */
const maxBytesPerInputByte = 100

export interface Tally {
  cases: number
  values: number
  failures: number
  readonly violations: string[]
}

export function newTally(): Tally {
  return { cases: 0, values: 0, failures: 0, violations: [] }
}

/** Gives each case its own random number generator, so that a failing case can be rerun alone. */
export function randomOf(seed: number, number: number): Prng {
  return new Prng(Math.imul(seed, 0x9e3779b1) ^ Math.imul(number + 1, 0x85ebca6b))
}

/** Runs one fuzz case. The case number selects the decoder in round-robin order. */
export function decoderCase(targets: readonly Target[], seed: number, number: number, tally: Tally): void {
  const target = targets[number % targets.length]
  if (target === undefined) throw new Error('no decoders')
  const reply = hostile(randomOf(seed, number), target.valid)
  check(target, reply, `seed ${seed} case ${number}`, tally)
}

/** Decodes every truncation of the target's valid responses. */
export function truncated(target: Target, tally: Tally): void {
  target.valid.forEach((reply, i) => {
    for (let length = 0; length <= reply.length; length++) {
      check(target, reply.subarray(0, length), `valid reply ${i} cut to ${length}`, tally)
    }
  })
}

function check(target: Target, reply: Buffer, name: string, tally: Tally): void {
  tally.cases++
  const before = memoryInUse()
  const startedAt = process.cpuUsage()
  try {
    const { ok, wrong } = target.judge(reply)
    const took = cpuMsSince(startedAt)
    const bytes = memoryInUse() - before
    if (ok) tally.values++
    else tally.failures++
    if (wrong !== undefined) violated(wrong)
    if (took > maxMs && !isCheap(() => cpuMsOf(() => target.judge(reply)) <= maxMs))
      violated(`takes ${took.toFixed(0)} ms`)
    if (bytes > maxBytes + maxBytesPerInputByte * reply.length) violated(`holds ${bytes} bytes for ${reply.length}`)
  } catch (error) {
    violated(`throws ${String(error)}`)
  }

  function violated(what: string): void {
    tally.violations.push(`${target.name}, ${name}: ${what}; reply ${reply.toString('hex', 0, 300)}`)
  }
}

/** The memory in use. Garbage collection can only make a measured increase too small, so it causes no false alarms. */
function memoryInUse(): number {
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}
