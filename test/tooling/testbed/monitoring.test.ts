import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { alertChanges, nameOf, type Alert } from '../../../testbed/monitoring/alerts.ts'
import { alertmanagerConfig, prometheusConfig } from '../../../testbed/monitoring/configuration.ts'
import { startMonitoring } from '../../../testbed/monitoring/monitoring.ts'
import { findPrograms, missingPrograms } from '../../../testbed/monitoring/programs.ts'
import { redundantNotifications } from '../../../testbed/monitoring/webhook.ts'

let directory = ''
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'monitoring-test-'))
})
afterAll(() => rmSync(directory, { recursive: true }))

function program(name: string, text: string, mode = 0o755): string {
  const file = join(directory, name)
  writeFileSync(file, text)
  chmodSync(file, mode)
  return file
}

describe('programs', () => {
  it('are found under either name, and only if executable', () => {
    const alertmanager = program('alertmanager', '')
    program('prometheus', '', 0o644)
    const path = ['', join(directory, 'none'), directory].join(delimiter)
    expect(findPrograms(path)).toEqual({ prometheus: undefined, alertmanager })
    const debian = program('prometheus-alertmanager', '')
    expect(findPrograms(path).alertmanager).toBe(debian)
  })

  it('are reported in one line if missing', () => {
    expect(missingPrograms({ prometheus: '/p', alertmanager: '/a' })).toBeUndefined()
    expect(missingPrograms({ prometheus: '/p', alertmanager: undefined })).toBe(
      'prometheus-alertmanager is not installed (Debian: apt-get install prometheus-alertmanager): continuing without',
    )
    expect(missingPrograms({ prometheus: undefined, alertmanager: undefined })).toMatch(/^prometheus and .* are not/)
  })
})

describe('configurations', () => {
  it('scrape the exporters under the name that the rules expect', () => {
    const scraped = { exporters: ['127.0.0.1:1', '127.0.0.1:2'], ruleFile: '/rules.yaml' }
    const config = parse(prometheusConfig({ ...scraped, alertmanager: '127.0.0.1:3' })) as Record<string, unknown>
    expect(config['scrape_configs']).toEqual([
      { job_name: 'kafka-ha', label_value_length_limit: 200, static_configs: [{ targets: scraped.exporters }] },
    ])
    expect(config['rule_files']).toEqual(['/rules.yaml'])
    expect(JSON.stringify(config['alerting'])).toContain('127.0.0.1:3')
    expect(prometheusConfig({ ...scraped, alertmanager: undefined })).not.toContain('alerting')
  })

  it('keep the shipped routes, and send to the webhook if there is one', () => {
    const configOf = (webhook?: string): { route: unknown; receivers: unknown } =>
      parse(alertmanagerConfig(webhook)) as { route: unknown; receivers: unknown }
    expect(configOf('http://w/').receivers).toEqual([
      { name: 'chat', webhook_configs: [{ url: 'http://w/chat', send_resolved: true }] },
      { name: 'page', webhook_configs: [{ url: 'http://w/page', send_resolved: true }] },
      { name: 'kafka-follow-ups' },
    ])
    expect(configOf().receivers).toEqual([{ name: 'chat' }, { name: 'page' }, { name: 'kafka-follow-ups' }])
    expect(configOf().route).toMatchObject({ receiver: 'chat', routes: [{ receiver: 'chat' }, { receiver: 'page' }] })
  })
})

describe('starting', () => {
  const wanted = (prometheus: string | undefined) => ({
    directory: mkdtempSync(join(directory, 'cluster-')),
    exporters: ['127.0.0.1:1'],
    programs: { prometheus, alertmanager: undefined },
  })

  it('does nothing without a Prometheus', async () => {
    expect(await startMonitoring(wanted(undefined))).toBeUndefined()
  })

  it('fails immediately with the output of a Prometheus that exits', async () => {
    const broken = program('broken', '#!/bin/sh\necho "flag provided but not defined: $1"; exit 1\n')
    await expect(startMonitoring(wanted(broken))).rejects.toThrow('flag provided but not defined: --config.file=')
  })

  it('waits until Prometheus is ready, and stops it', async () => {
    // A fake Prometheus that serves /-/ready on the given port and exits on SIGTERM.
    const server = `#!${process.execPath}
const [host, port] = process.argv.find((a) => a.startsWith('--web.listen-address=')).split('=')[1].split(':')
require('node:http').createServer((request, response) => response.end(request.url)).listen(Number(port), host)
`
    const monitoring = await startMonitoring(wanted(program('ready.cjs', server)))
    const answer = await fetch(`${monitoring?.prometheus ?? ''}/-/ready`)
    expect(await answer.text()).toBe('/-/ready')
    await monitoring?.stop()
    await expect(fetch(`${monitoring?.prometheus ?? ''}/-/ready`)).rejects.toThrow()
  })
})

describe('an alert in the demo', () => {
  const alert = (state: Alert['state'], labels: Record<string, string> = {}): Alert => ({
    labels: { alertname: 'A', job: 'kafka-ha', severity: 'critical', ...labels },
    annotations: { description: 'Do this.' },
    state,
  })

  it('is named without the labels that all alerts share', () => {
    expect(nameOf(alert('firing', { broker: '1', instance: 'i' }))).toBe('A broker=1')
  })

  it.each([
    ['becomes pending', [], [alert('pending')], ['alert A: pending']],
    ['fires', [alert('pending')], [alert('firing')], ['ALERT A: firing (critical). Do this.']],
    ['keeps firing', [alert('firing')], [alert('firing')], []],
    ['resolves', [alert('firing')], [], ['ALERT A: resolved']],
    ['stops pending', [alert('pending')], [], ['alert A: no longer pending']],
    [
      'becomes pending for a second broker',
      [alert('firing', { broker: '1' })],
      [alert('firing', { broker: '1' }), alert('pending', { broker: '2' })],
      ['alert A broker=2: pending'],
    ],
  ])('%s', (_, before, after, lines) => {
    expect(alertChanges(before, after)).toEqual(lines)
  })
})

describe('notifications', () => {
  const delivery = (notification: number, alertname: string, status: 'firing' | 'resolved', receiver = 'chat') => ({
    ...{ notification, status, receiver, at: 0 },
    ...{ labels: { alertname }, annotations: {} },
  })

  it('are not redundant if an alert fires or resolves for their receiver', () => {
    const all = [
      delivery(0, 'A', 'firing'),
      delivery(1, 'A', 'firing', 'page'),
      delivery(2, 'A', 'firing'),
      delivery(2, 'B', 'firing'),
      delivery(3, 'A', 'firing'),
      delivery(3, 'B', 'resolved'),
    ]
    expect(redundantNotifications(all)).toEqual([])
  })

  it('are redundant if they only repeat alerts, or resolve alerts that were never sent', () => {
    const repeated = [delivery(1, 'A', 'firing'), delivery(1, 'B', 'resolved')]
    expect(redundantNotifications([delivery(0, 'A', 'firing'), ...repeated])).toEqual([repeated])
  })
})
