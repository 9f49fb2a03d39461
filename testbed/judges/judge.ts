/** All general judges, for a record of a whole run. A story calls them one by one, each with its own grace period. */
import { judgeAgreement } from './agreement.ts'
import { judgeCriticals, judgeFirings, judgeImpacts } from './bad-news.ts'
import { judgeEndings } from './ending.ts'
import type { Finding } from './finding.ts'
import { judgePages, judgeServing, judgeYeses } from './good-news.ts'
import type { Run } from './run.ts'

const judges = [
  judgeYeses,
  judgeServing,
  judgePages,
  judgeCriticals,
  judgeImpacts,
  judgeFirings,
  judgeAgreement,
  judgeEndings,
]

export const judgeRun = (run: Run): Finding[] => judges.flatMap((judge) => judge(run))
