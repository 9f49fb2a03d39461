/**
 * Says what the exporter lacks because of ZooKeeper's whitelist of four-letter words. This does not affect the level of
 * the status.
 */
import { fullList } from '../../model/text/text.ts'
import { missingWordsOf } from '../../engine/questions/quorum/whitelist.ts'
import type { Situation } from '../../engine/situation.ts'
import { code } from '../../wording/sentences.ts'

/** What each four-letter word reports beyond `srvr`. */
const facts: Readonly<Record<string, string>> = {
  mntr: "the leader's count of followers and most zk_* metrics",
  conf: "the servers' ids",
  dump: "the exact expiry of brokers' sessions",
  cons: "the servers and timeouts of brokers' sessions",
  ruok: 'zk_ruok',
}

export interface WhitelistGap {
  readonly text: string
  readonly advice: string
}

export function whitelistGap(situation: Pick<Situation, 'view'>): WhitelistGap | undefined {
  const refused = [...missingWordsOf(situation, 'zookeeper'), ...missingWordsOf(situation, 'sessions')]
  const missing = Object.entries(facts).filter(([word]) => refused.includes(word))
  if (missing.length === 0) return undefined
  const line = `4lw.commands.whitelist=srvr,${Object.keys(facts).join()}`
  return {
    text: `ZooKeeper's whitelist hides ${fullList(missing.map(([word, fact]) => `${fact} (${word})`))}.`,
    advice: `dump and cons show sessions and client addresses to any client. To allow these words, keep any that zoo.cfg already lists, and restart one server at a time with this line: ${code(line)}`,
  }
}
