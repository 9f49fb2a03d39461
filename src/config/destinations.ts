/** Lists the configured HTTP destinations, so that startup can warn about a proxy that is set but not used. */
import type { Config } from './config.ts'
import { listenersOf } from './listeners.ts'

/** Omits Kafka, ZooKeeper and the AdminServer, because connections to them never use a proxy. */
export function destinationsOf({ alerts, kafka }: Config): readonly URL[] {
  const alertUrls = alerts === undefined ? [] : [...alerts.alertmanagers, ...alerts.webhooks, ...alerts.peers]
  const urls = alertUrls.map((url) => url.reveal())
  for (const { sasl } of listenersOf(kafka)) {
    if (sasl !== undefined && 'tokenUrl' in sasl) urls.push(sasl.tokenUrl)
    if (sasl?.mechanism === 'awsiam') urls.push(`https://sts.${sasl.region}.amazonaws.com`)
  }
  return urls.filter((url) => URL.canParse(url)).map((url) => new URL(url))
}
