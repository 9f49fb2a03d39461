/** A group's alert on the overview and in `status`, from pending to resolved. */
import { expect, it } from 'vitest'
import { AlertsForRules } from '../../../../src/outputs/alerts/for-rules.ts'
import { defaultGroupLimits } from '../../../../src/model/settings/group-limits.ts'
import { alertsByGroup } from '../../../../src/answers/status/group-alerts.ts'
import { groupsView } from '../../../../src/outputs/web/pages/groups/view.ts'
import { statusOf } from '../../../../src/answers/status/status.ts'
import { statusText } from '../../../../src/answers/status/text.ts'
import { overviewView } from '../../../../src/outputs/web/pages/overview/view.ts'
import { withGroups, type OffsetSpec } from '../../../../testbed/scenes/consumer-groups.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'
import { find, watched } from '../../alerts/watched.ts'

it('shows a group first for as long as it alerts, and keeps the level of the cluster', () => {
  const { store } = watched(['--alert.webhook=http://127.0.0.1:1/'])
  const entry = {
    ...defaultGroupLimits.byDefault,
    entry: 1,
    groups: ['pay*'],
    waitMs: 60_000,
    severity: 'critical',
  } as const
  const { bootstrapServers } = store.state
  store.store.reconfigure({
    bootstrapServers,
    brokerRetentionMs: 60_000,
    groupLimits: { ...defaultGroupLimits, entries: [entry] },
  })
  const forRules = new AlertsForRules('salt')
  const after = (seconds: number, offset: OffsetSpec) => {
    for (let second = 0; second < seconds; second += 5) {
      find(store.tick(5_000), {})
      forRules.tick(withGroups(store, [{ id: 'pay<b>', offsets: [offset] }]).state)
    }
    return statusOf(store.state, { version: '', changes: [], decisions: forRules.latest })
  }
  const behind = { lag: 500, ageMs: 3 * 3_600_000 }
  expect(after(45, behind).groupAlerts).toMatchObject({ firing: 0, pending: 1 })

  const status = after(60, behind)
  const { level } = statusOf(store.state, { version: '', changes: [] })
  expect(status).toMatchObject({ level, groupAlerts: { firing: 1, pending: 0 } })
  expect(statusText(status)).toMatch(
    /1 consumer group alerting\n {2}pay<b> .*KafkaConsumerGroupBehind is firing \(critical\)/,
  )
  const links = { root: './', hasRunbook: true }
  const html = overviewView(depsWith({}), { ...status, level: 'ok' }, links, new URLSearchParams()).body.toString()
  const [top, rest] = html.split('id="verdict"')
  expect(rest).not.toContain('pay&lt;b&gt;')
  expect(top).toContain('<a href="./groups?group=pay%3Cb%3E">pay&lt;b&gt;</a>')
  expect(top).toContain('<a href="./runbook#kafkaconsumergroupbehind">KafkaConsumerGroupBehind</a> fires (critical)')
  expect(rest).toContain('<dt>group alerting</dt><dd class="critical">1<')

  expect(after(20, { lag: Number.NaN }).groupAlerts?.firing).toBe(1)
  const recovered = after(15, { lag: 0 })
  expect(statusText(recovered)).toContain('1 consumer group alerting (already recovered)')
  expect(overviewView(depsWith({}), recovered, links, new URLSearchParams()).body.toString()).toContain(
    '<dt>recovered group still alerting</dt>',
  )
  const deps = depsWith({ state: () => store.state, groupAlerts: () => alertsByGroup(forRules.latest) })
  const groupsPage = (query: string) => groupsView(deps, links, new URLSearchParams(query)).body.toString()
  expect(groupsPage('')).toContain('Among them: 1 consumer group alerting (already recovered).')
  for (const query of ['', 'group=pay<b>'])
    expect(groupsPage(query)).toContain('#kafkaconsumergroupbehind">KafkaConsumerGroupBehind</a> still fires')
  expect(after(120, { lag: 0 }).groupAlerts).toBeUndefined()
})
