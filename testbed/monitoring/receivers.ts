/** Stands in for PagerDuty, Slack and a webhook on 127.0.0.1, and points the shipped Alertmanager file at it. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { parse, stringify } from 'yaml'

/** A request to a receiver, as it arrived. */
export interface Received {
  readonly at: number
  /** `/FORMAT/RECEIVER`. */
  readonly path: string
  readonly body: string
}

export interface Receivers {
  readonly url: string
  readonly received: readonly Received[]
  stop(): void
}

export async function startReceivers(onRequest?: (request: Received) => void): Promise<Receivers> {
  const received: Received[] = []
  const server = createServer((request, response) => {
    text(request).then(
      (body) => {
        const entry = { at: Date.now(), path: request.url ?? '', body }
        received.push(entry)
        response.end('ok')
        onRequest?.(entry)
      },
      () => response.destroy(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    received,
    stop() {
      server.close().closeAllConnections()
    },
  }
}

export interface Receiver {
  readonly name: string
  readonly pagerduty_configs?: readonly object[] | undefined
  readonly slack_configs?: readonly object[] | undefined
}

export interface AlertmanagerFile {
  readonly route: { readonly routes: readonly object[] }
  readonly inhibit_rules?: readonly object[]
  readonly receivers: readonly Receiver[]
}

/** A notification's alerts as JSON, so that the judge need not infer them from the wording. */
const ALERTS = [
  '[{{ range $i, $_ := .Alerts }}{{ if $i }},{{ end }}{"status":"{{ .Status }}","labels":{',
  '{{ range $j, $_ := .Labels.SortedPairs }}{{ if $j }},{{ end }}{{ printf "%q:%q" .Name .Value }}{{ end }}',
  '}}{{ end }}]',
].join(' ')

/** Slack's counterpart to PagerDuty's dedup key. */
const GROUP = '{{ .GroupLabels.SortedPairs }}'

/**
 * Points a receiver at `url`, and keeps its templates. The alerts and their group travel in fields that the shipped
 * receivers do not use.
 */
export function redirected({ name, pagerduty_configs, slack_configs }: Receiver, url: string): Receiver {
  return {
    name,
    pagerduty_configs: pagerduty_configs?.map((config) => ({
      ...config,
      url: `${url}/pagerduty/${name}`,
      class: ALERTS,
    })),
    slack_configs: slack_configs?.map((config) => ({
      ...config,
      api_url: `${url}/slack/${name}`,
      callback_id: ALERTS,
      icon_emoji: GROUP,
    })),
  }
}

/** The text of an Alertmanager file whose receivers all point at `url`. */
export function redirectedFile(path: string, url: string): string {
  const file = parse(readFileSync(path, 'utf8')) as AlertmanagerFile
  return stringify({ ...file, receivers: file.receivers.map((receiver) => redirected(receiver, url)) })
}
