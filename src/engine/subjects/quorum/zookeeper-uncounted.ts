/**
 * What is still known of a working ensemble whose serving voters cannot be counted: its leader is not in
 * `--zookeeper.server`, or `mntr` is not allowed and a voter cannot be queried.
 */
import type { Ensemble } from '../../../model/facts/zookeeper.ts'
import { majorityOf, type Uncounted } from './quorum.ts'
import type { VoterTally, VoterState } from './zookeeper-tally.ts'

/** `count` is the number of voters, if it is known. */
export function judgeUncounted(tally: VoterTally, count: number | undefined, { servers }: Ensemble): Uncounted {
  const listedIn = (...states: readonly VoterState[]): readonly string[] =>
    tally.voters.flatMap(({ state, address }) => (address !== undefined && states.includes(state) ? [address] : []))
  // If there are followers, there is also a leader, even if the exporter does not reach it.
  const minServing = tally.led ?? listedIn('follows').length + 1
  if (minServing === count) return { missing: [], mayLackMargin: false }

  // An idle server counts as missing only if a leader is seen. Otherwise it may itself be a leader with
  // `leaderServes=no`.
  const lost = tally.leader === undefined ? listedIn('dead', 'silent') : listedIn('dead', 'silent', 'idle')
  // Servers that refuse connections and have never responded were down before the exporter started, or their port is
  // wrong. That is worth a warning, but no alert.
  const refusing = listedIn('mute').filter((address) => servers.get(address)?.failure?.reason === 'refused')
  const missing = [...lost, ...refusing].sort()
  if (tally.weighted !== undefined) return { missing, mayLackMargin: undefined }
  if (count !== undefined && minServing > majorityOf(count)) return { missing, mayLackMargin: false }

  // The listed voters represent the ensemble only if each has a known state, and together they are a majority.
  // Otherwise their health could resolve an alert about a voter that is still down.
  const listed = tally.voters.filter(({ address }) => address !== undefined).length
  const areAllJudged = listedIn('leads', 'follows').length + lost.length === listed
  const areMajority = listed >= majorityOf(count ?? listed + 1)
  return { missing, mayLackMargin: areAllJudged && areMajority ? lost.length > 0 : undefined }
}
