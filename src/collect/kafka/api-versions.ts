/**
 * ApiVersions: negotiates the protocol versions of a connection, and reads the cluster's finalized features (KIP-584).
 *
 *     Request v0-v4   (v3+) client_software_name client_software_version
 *     Response v0-v4  error_code [api_key min_version max_version] (v1+) throttle_time_ms
 *       tag 0 (v3+)   [name min_version max_version]
 *       tag 1 (v3+)   finalized_features_epoch
 *       tag 2 (v3+)   [name max_version_level min_version_level]
 *       tag 3 (v3+)   zk_migration_ready
 */
import { failed, success, type Result } from '../../model/helpers/result.ts'
import { Reader } from '../net/reader.ts'
import { Writer } from '../net/writer.ts'
import { commonVersion, errorCodes, readResponse, type ApiVersions, type Call } from './api.ts'

const newestVersion = 4
/** From this version on, the request and the response body are flexible, and the response lists features. */
const flexibleFrom = 3

/** ApiVersions v0, the first request of a connection. Every Apache Kafka broker since 0.10 accepts it. */
export const apiVersionsCall: Call<ApiVersions> = versionsCall(0)

/**
 * Returns the API versions that a broker supports. The first request is ApiVersions v0. If the broker rejects it with
 * UNSUPPORTED_VERSION, the error response lists the accepted versions of ApiVersions (KIP-511). The request is then
 * repeated once, in the newest version that both sides support.
 */
export async function negotiateVersions(
  request: <T>(call: Call<T>) => Promise<Result<T>>,
): Promise<Result<ApiVersions>> {
  const first = await request({ ...apiVersionsCall, decode: decodeFirstResponse })
  if (!first.ok) return first
  const { isRefused, versions } = first.value
  if (!isRefused) return success(versions)
  const version = commonVersion(versions, 'ApiVersions', 1, newestVersion)
  if (version !== undefined) return request(versionsCall(version))
  return failed(
    'protocol',
    `ApiVersions refused with error 35: the broker supports no version from v1 to v${newestVersion}`,
  )
}

/**
 * Decodes the response to ApiVersions v0. An UNSUPPORTED_VERSION response is also in the v0 format. For that error the
 * decoder sets `isRefused` and does not fail, because a failure would close the connection and prevent a retry.
 */
function decodeFirstResponse(
  response: Buffer,
): Result<{ readonly isRefused: boolean; readonly versions: ApiVersions }> {
  const reader = new Reader(response)
  if (reader.int16() === errorCodes.unsupportedVersion) {
    const versions = readApis(reader, false)
    return success({ isRefused: true, versions: reader.ok() ? versions : new Map() })
  }
  const versions = apiVersionsCall.decode(response)
  return versions.ok ? success({ isRefused: false, versions: versions.value }) : versions
}

/** Reads only the list of APIs, and ignores throttle_time_ms and the tagged fields. */
function versionsCall(version: number): Call<ApiVersions> {
  return callOf(version, (response) => decode(response, (reader) => readApis(reader, version >= flexibleFrom)))
}

function callOf<T>(version: number, decodeResponse: Call<T>['decode']): Call<T> {
  const flexible = version >= flexibleFrom
  const body = new Writer()
  // client_software_name and client_software_version. Brokers allow only letters, digits, dots and dashes in them.
  if (flexible) body.string('kafka-ha-exporter', true).string('1', true).tags(true)
  return {
    api: 'ApiVersions',
    version,
    flexible,
    hasPlainResponseHeader: true,
    body: body.finish(),
    decode: decodeResponse,
  }
}

function readApis(reader: Reader, flexible: boolean): ApiVersions {
  const apis = reader.list(flexible, 6, undefined, () => {
    return [reader.int16(), { min: reader.int16(), max: reader.int16() }] as const
  })
  return new Map(apis)
}

const maxApis = 5_000
const maxFeatures = 5_000
/** Tag numbers of the response's tagged fields. */
const tags = { supportedFeatures: 0, finalizedFeaturesEpoch: 1, finalizedFeatures: 2, zkMigrationReady: 3 } as const

export interface Features {
  /** Feature name -> finalized level, which every broker in the cluster supports. */
  readonly finalized: ReadonlyMap<string, number>
  /** Feature name -> the highest level that the responding server supports. */
  readonly supported?: ReadonlyMap<string, number>
  readonly zkMigrationReady: boolean
}

/** An ApiVersions request whose response lists features (Kafka 2.7 and newer). Returns undefined for older brokers. */
export function featuresCall(versions: ApiVersions): Call<Features> | undefined {
  const version = commonVersion(versions, 'ApiVersions', flexibleFrom, newestVersion)
  return version === undefined ? undefined : callOf(version, decodeFeatures)
}

export function decodeFeatures(response: Buffer): Result<Features> {
  return decode(response, (reader) => {
    reader.each(true, 7, maxApis, () => reader.skip(6))
    reader.skip(4) // throttle_time_ms
    const finalized = new Map<string, number>()
    const supported = new Map<string, number>()
    let epoch = -1
    let zkMigrationReady = false
    const fields = reader.uvarint()
    for (let f = 0; f < fields && reader.ok(); f++) {
      const tag = reader.uvarint()
      const size = reader.uvarint()
      const end = reader.at + size
      if (tag === tags.finalizedFeaturesEpoch) epoch = reader.int64()
      if (tag === tags.zkMigrationReady) zkMigrationReady = reader.int8() !== 0
      if (tag === tags.supportedFeatures) {
        reader.each(true, 6, maxFeatures, () => {
          const name = reader.string(true)
          reader.skip(2) // min_version
          supported.set(name, reader.int16())
        })
      }
      if (tag === tags.finalizedFeatures) {
        reader.each(true, 6, maxFeatures, () => {
          finalized.set(reader.string(true), reader.int16())
          reader.skip(2) // min_version_level, which equals max_version_level
        })
      }
      if (reader.ok() && reader.at > end) reader.fail('a tagged field beyond its end')
      reader.skip(end - reader.at)
    }
    // Finalized features are valid only if finalized_features_epoch is not negative.
    return { finalized: epoch < 0 ? new Map<string, number>() : finalized, supported, zkMigrationReady }
  })
}

/**
 * Decodes the fields after error_code. An error response may have the format of another version, so its body is not
 * read.
 */
function decode<T>(response: Buffer, read: (reader: Reader) => T): Result<T> {
  const decoded = readResponse('ApiVersions', response, false, (reader) => {
    const errorCode = reader.int16()
    return errorCode === 0 ? success(read(reader)) : failed('protocol', `ApiVersions refused with error ${errorCode}`)
  })
  return decoded.ok ? decoded.value : decoded
}
