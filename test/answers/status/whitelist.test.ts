import { expect, it } from 'vitest'
import { decideStop } from '../../../src/answers/may-stop/answers.ts'
import { sourceReportOf } from '../../../src/answers/status/sources.ts'
import { ensemble, follows, leads } from '../../../testbed/scenes/coordinators.ts'
import { statusIn } from '../../support/outages.ts'
import { running } from '../../support/restarts.ts'

const withMissing = (missingWords?: readonly string[]) =>
  running().receives('zookeeper', { ...ensemble(leads(), follows(), follows()), ...(missingWords && { missingWords }) })

it('names what the whitelist hides, with the line for zoo.cfg, and does not change the level', () => {
  const cluster = withMissing(['mntr', 'conf'])
  const { sources, whitelistGap } = sourceReportOf(cluster.state)
  expect(sources[0]).toMatchObject({
    name: 'zookeeper',
    label: 'incomplete',
    text: "ZooKeeper's whitelist lacks conf and mntr.",
  })
  expect(whitelistGap?.text).toMatch(/\(mntr\).*\(conf\)\.$/)
  expect(whitelistGap?.advice).toContain('`4lw.commands.whitelist=srvr,mntr,conf,dump,cons,ruok`')
  expect(statusIn(cluster).level).toBe('ok')
})

it('says nothing if every word is allowed', () => {
  expect(sourceReportOf(withMissing().state).whitelistGap).toBeUndefined()
})

it("may-stop says that the whitelist hides a server's id", () => {
  const { answer } = decideStop(withMissing(['conf']).state, new URLSearchParams('zookeeper=7')) ?? {}
  expect(answer?.text).toMatch(/knows no zookeeper 7\. .* name the server by its host\.$/)
})
