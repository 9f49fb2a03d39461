/**
 * The JSON documents that the exporter serves, under their names in released.txt. Only the compiler reads this
 * file.
 */
import type { CheckResult, FleetCheckResult } from '../../../src/commands/check/check-json.ts'
import type { StartAnswer } from '../../../src/answers/failover-test/requests.ts'
import type { FailoverTestStatus } from '../../../src/model/records/failover-test.ts'
import type { AvailabilityJson } from '../../../src/outputs/report/availability-json.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import type { FleetStatus } from '../../../src/answers/status/fleet.ts'
import type { GroupsJson } from '../../../src/answers/status/groups-json.ts'
import type { Status } from '../../../src/answers/status/status-json.ts'
import type { RestartPlan } from '../../../src/answers/may-stop/answers.ts'
import type { ReleaseAnswer, TurnAnswer } from '../../../src/answers/may-stop/turn-requests.ts'
import type { FailoverList } from '../../../src/outputs/web/contract.ts'

export interface ServedJson {
  check: CheckResult
  'fleet-check': FleetCheckResult
  status: Status
  'fleet-status': FleetStatus
  failovers: FailoverList
  groups: GroupsJson
  incidents: IncidentListJson
  availability: AvailabilityJson
  'may-stop': TurnAnswer
  'may-stop-release': ReleaseAnswer
  'failover-test-start': StartAnswer
  'failover-test': FailoverTestStatus
  'restart-plan': RestartPlan
}
