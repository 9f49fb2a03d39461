/** Asks amtool which receiver an alert reaches. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { textOfPage } from '../../suites/docs/saved-files.ts'
import { alertmanagerFile } from './receivers.ts'

/** Each alert is a list of `name=value`, separated by spaces. */
export function receiversOf(file: object, alerts: readonly string[]): readonly string[] {
  const directory = mkdtempSync(join(tmpdir(), 'amtool-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'alertmanager.yaml')
  writeFileSync(path, stringify(file))
  const command = ['config', 'routes', 'test', `--config.file=${path}`]
  return alerts.map((labels) =>
    execFileSync('amtool', [...command, ...labels.split(' ')], { encoding: 'utf8', stdio: 'pipe' }).trim(),
  )
}

/** The shipped alertmanager.yaml, with the manual's route and a receiver for the team `payments`. */
export function withTeamRoute(): object {
  const { route, receivers } = parse(readFileSync(alertmanagerFile, 'utf8')) as {
    route: { routes: readonly object[] }
    receivers: readonly object[]
  }
  const ofTeam = parse(/```yaml\n(- matchers:.*?)```/s.exec(textOfPage('alerts.md'))?.[1] ?? '') as readonly object[]
  return { route: { ...route, routes: [...ofTeam, ...route.routes] }, receivers: [...receivers, { name: 'payments' }] }
}
