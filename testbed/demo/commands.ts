/** Parses the commands of the demo's prompt and of `--script`. */
import { nearest } from '../../src/config/input/nearest.ts'
import type { Role, Unit } from '../types.ts'
import { membersOf, rolesOf } from '../servers/units.ts'
import { GROUP_NAMES, type Group } from './groups.ts'

export const ACTS = ['kill', 'stop', 'start', 'pause', 'resume'] as const
export type Act = (typeof ACTS)[number]

/** Commands for faults that leave a broker alive, with the number of brokers that each takes. */
const FAULTS = {
  slow: 1,
  unslow: 1,
  freeze: 1,
  thaw: 1,
  block: 2,
  unblock: 2,
  misadvertise: 1,
  readvertise: 1,
} as const
export type Fault = keyof typeof FAULTS

/** The faults that `failover-test` can cause, each with the act that undoes it. */
export const UNDO = { kill: 'start', stop: 'start', pause: 'resume' } as const
export type TestedAct = keyof typeof UNDO

export type Command =
  | { readonly kind: 'failover-test'; readonly act: TestedAct; readonly broker: number; readonly text: string }
  | { readonly kind: 'fault'; readonly fault: Fault; readonly brokers: readonly number[]; readonly text: string }
  | { readonly kind: 'act'; readonly act: Act; readonly units: readonly Unit[]; readonly text: string }
  | { readonly kind: 'break' | 'repair'; readonly group: Group; readonly text: string }
  | { readonly kind: 'wait'; readonly seconds: number; readonly text: string }
  | { readonly kind: 'tour'; readonly text: string }
  | { readonly kind: 'status' | 'help' | 'quit' }

export const BROKER_IDS = [1, 2, 3] as const
export const NODES = BROKER_IDS.length
const WORDS: readonly string[] = [
  ...ACTS,
  ...Object.keys(FAULTS),
  'failover-test',
  'break',
  'repair',
  'tour',
  'wait',
  'status',
  'help',
  'quit',
]
const MAX_WAIT_S = 3_600
const USUAL_ROLES = rolesOf('zookeeper')

/**
 * Parses a line such as `kill kafka1` or `wait 20`. Returns undefined for an empty line. Throws on an invalid line,
 * suggesting the nearest known word.
 */
export function parseCommand(line: string, roles: readonly Role[] = USUAL_ROLES): Command | undefined {
  const text = line.trim().replaceAll(/\s+/g, ' ')
  const [word = '', ...given] = text.split(' ')
  const [argument] = given
  if (word === '') return undefined
  const act = ACTS.find((verb) => verb === word)
  if (act !== undefined) {
    if (given.length === 0) throw new Error(`${text}: name a unit, such as kafka1 or node3`)
    return { kind: 'act', act, units: given.map((unit) => unitOf(text, unit, roles)), text }
  }
  if (isFault(word)) return { kind: 'fault', fault: word, brokers: brokersOf(text, given, FAULTS[word]), text }
  if (word === 'failover-test') return failoverTestOf(text, given)
  if (given.length > 1) throw new Error(`${text}: too many arguments`)
  if (word === 'cut' || word === 'heal') {
    throw new Error(
      `${text}: the demo cannot cut the network. Use "npm run trial -- drill", or try: pause ${argument ?? 'node1'}`,
    )
  }
  if (word === 'break' || word === 'repair') return { kind: word, group: groupOf(text, argument), text }
  if (word === 'wait') return { kind: 'wait', seconds: secondsOf(text, argument), text }
  if (word !== 'tour' && word !== 'status' && word !== 'help' && word !== 'quit') {
    throw new Error(`${text}: unknown command ${word}; ${didYouMean(word, WORDS)}`)
  }
  if (argument !== undefined) throw new Error(`${text}: ${word} takes no argument`)
  return word === 'tour' ? { kind: word, text } : { kind: word }
}

/** Parses commands separated by semicolons, so that a typo is reported before any command runs. */
export function parseScript(script: string, roles: readonly Role[] = USUAL_ROLES): Command[] {
  const commands = script.split(';').map((line) => parseCommand(line, roles))
  return commands.filter((command) => command !== undefined)
}

function failoverTestOf(text: string, [act = '', ...units]: readonly string[]): Command {
  if (!Object.hasOwn(UNDO, act)) throw new Error(`${text}: name kill, stop or pause, as in: failover-test kill kafka2`)
  const [broker = 0] = brokersOf(text, units, 1)
  return { kind: 'failover-test', act: act as TestedAct, broker, text }
}

function isFault(word: string): word is Fault {
  return Object.hasOwn(FAULTS, word)
}

function brokersOf(text: string, given: readonly string[], count: number): number[] {
  const ids = given.map((unit) => Number(/^kafka(\d)$/.exec(unit)?.[1]))
  if (ids.length === count && new Set(ids).size === count && ids.every((id) => id >= 1 && id <= NODES)) return ids
  throw new Error(`${text}: name ${count === 1 ? 'one broker, such as kafka3' : 'two brokers, such as kafka3 kafka1'}`)
}

function unitOf(text: string, unit: string, roles: readonly Role[]): Unit {
  try {
    membersOf(unit, NODES, roles)
  } catch {
    const known = [...roles.toReversed(), 'node']
    const units = known.flatMap((role) => BROKER_IDS.map((id) => `${role}${id}`))
    throw new Error(`${text}: no unit ${unit}; ${didYouMean(unit, units)}`)
  }
  return unit as Unit
}

function groupOf(text: string, name: string | undefined): Group {
  const group = GROUP_NAMES.find((known) => known === name)
  if (group === undefined) throw new Error(`${text}: name one of the groups ${GROUP_NAMES.join(', ')}`)
  return group
}

function secondsOf(text: string, argument: string | undefined): number {
  const seconds = Number(argument)
  if (argument !== undefined && /^\d+(\.\d+)?$/.test(argument) && seconds <= MAX_WAIT_S) return seconds
  throw new Error(`${text}: wait takes seconds, up to ${MAX_WAIT_S}`)
}

function didYouMean(word: string, known: readonly string[]): string {
  return `did you mean ${nearest(word, known) ?? known.join(', ')}?`
}
