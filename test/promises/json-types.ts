/**
 * The JSON documents that the exporter serves, under their names in the promise lists. Only the compiler reads this
 * file.
 */
import type { CheckResult, FleetCheckResult } from '../../src/check/check-json.ts'
import type { StartAnswer } from '../../src/failover-test/requests.ts'
import type { FailoverTestStatus } from '../../src/model/failover-test.ts'
import type { IncidentListJson } from '../../src/report/json.ts'
import type { FleetStatus } from '../../src/status/fleet.ts'
import type { GroupsJson } from '../../src/status/groups-json.ts'
import type { Status } from '../../src/status/status-json.ts'
import type { RestartPlan } from '../../src/may-stop/answers.ts'
import type { ReleaseAnswer, TurnAnswer } from '../../src/may-stop/turn-requests.ts'
import type { FailoverList } from '../../src/web/contract.ts'

export interface ServedJson {
  check: CheckResult
  'fleet-check': FleetCheckResult
  status: Status
  'fleet-status': FleetStatus
  failovers: FailoverList
  groups: GroupsJson
  incidents: IncidentListJson
  'may-stop': TurnAnswer
  'may-stop-release': ReleaseAnswer
  'failover-test-start': StartAnswer
  'failover-test': FailoverTestStatus
  'restart-plan': RestartPlan
}
