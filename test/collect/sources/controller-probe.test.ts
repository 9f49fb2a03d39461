import { expect, it } from 'vitest'
import { apiKeys } from '../../../src/collect/kafka/api.ts'
import type { Connection } from '../../../src/collect/kafka/connection.ts'
import { failed, success } from '../../../src/model/helpers/result.ts'
import { loadedMetadataVersion, probeController } from '../../../src/collect/sources/controller-probe.ts'

const featuresAt = (level: number) => ({ zkMigrationReady: true, finalized: new Map([['metadata.version', level]]) })

it('does not mistake the placeholder of a starting controller for its metadata.version', () => {
  expect([1, 7, 21].map((level) => loadedMetadataVersion(featuresAt(level)))).toEqual([undefined, '3.3-IV3', '3.9-IV0'])
})

it('asks a migrating controller again until it has loaded its metadata.version', async () => {
  const levels = [1, 1, 21]
  let reads = 0
  const connection = {
    versions: new Map([apiKeys.ApiVersions, apiKeys.DescribeQuorum].map((key) => [key, { min: 0, max: 3 }])),
    request: ({ api }: { api: string }) =>
      Promise.resolve(
        api === 'ApiVersions' ? success(featuresAt(levels[reads++] ?? 21)) : failed('protocol', 'no leader'),
      ),
  } as unknown as Connection
  for (let probes = 0; probes < 5; probes++) await probeController(connection, 1_000, new WeakMap())
  expect(reads).toBe(levels.length)
})
