/** Lists the sidecars that the values of --logs.sidecar stand for. */
import { isIPv6 } from 'node:net'
import type { LogOrigin } from '../../../model/facts/logs.ts'

export interface SidecarTarget extends Pick<LogOrigin, 'name' | 'host' | 'isListed'> {
  /** May contain a user and a password. */
  readonly url: string
}

const placeholder = '{host}'

/** `hosts` come from Kafka's metadata, so they must not be able to change another part of a URL. */
export function sidecarTargets(templates: readonly string[], hosts: readonly string[]): readonly SidecarTarget[] {
  const usable = hosts.filter((host) => isIPv6(host) || /^\w[\w.-]{0,252}$/.test(host))
  return templates.flatMap((template) =>
    template.includes(placeholder)
      ? usable.flatMap((host) => targetAt(template.replaceAll(placeholder, isIPv6(host) ? `[${host}]` : host), host))
      : targetAt(template, undefined),
  )
}

function targetAt(url: string, serverHost: string | undefined): readonly SidecarTarget[] {
  if (!URL.canParse(url)) return []
  const { host, hostname, pathname } = new URL(url)
  const name = `${host}${pathname.replace(/\/$/, '')}`
  return [{ url, name, host: serverHost ?? hostname.replaceAll(/[[\]]/g, ''), isListed: serverHost === undefined }]
}
