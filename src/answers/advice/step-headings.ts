import type { Action } from '../../wording/step.ts'

/** The name of each kind of step, which is the heading of its section under "Next steps" in docs/runbooks.md. */
export const stepHeadings: Readonly<Record<Action, string>> = {
  start: 'Start',
  resume: 'Resume',
  bring_back: 'Bring back',
  restart: 'Restart',
  stop: 'Stop or kill',
  kill: 'Stop or kill',
  wait: 'Wait',
  limit_writes: 'Limit the writes',
  make_room: 'Make room',
  replace_disk: 'Replace the disk',
  repair: 'Repair',
  check_broker: 'Check the broker',
  check_load: 'Check the load',
  check_network: 'Check the network',
  check_settings: 'Check the settings',
  replace_controller: 'Replace the controller',
  remove_throttle: 'Remove the throttle',
  raise_throttle: 'Raise the throttle',
  elect_leader: 'Elect a leader',
  reorder_replicas: 'Elect a leader',
  replace_voter: 'Replace the voter',
  escalate: 'Escalate',
  renew_certificate: 'Renew the certificate',
}
