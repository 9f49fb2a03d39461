/**
 * The source `disks`: whether each broker's log directories are online, and how full they are. DescribeLogDirs is
 * expensive for a broker, so the source polls seldom, and speeds up only while a disk is filling quickly.
 */
import { errorCodes, notOffered, refusals } from '../kafka/api.ts'
import { describeLogDirsCall, logDirStatesCall } from '../kafka/describe-log-dirs.ts'
import type { LogDir, Disks } from '../../model/facts/disks.ts'
import { failed } from '../../model/helpers/result.ts'
import { asReported } from '../../model/facts/topology.ts'
import { answeringBrokers } from './answering-brokers.ts'
import { BrokerSource, type TimedBrokerSetup } from './broker-source.ts'
import { ContentSums } from './log-dir-contents.ts'
import { SizeSums } from './size-sums.ts'
import { inSlices, requestMarginMs, type Poll, type Source } from './source.ts'
import { UploadWatch } from './uploads.ts'
import { withheld } from '../kafka/gate/lane.ts'

/** Only success and KAFKA_STORAGE_ERROR reveal the state of a disk. */
const hasKnownState = ({ errorCode }: { readonly errorCode: number }): boolean =>
  errorCode === 0 || errorCode === errorCodes.storageError

/**
 * How soon the first poll is repeated while no broker is known to ask. In an outage, the steps must not start a broker
 * before they know of full disks.
 */
const firstPollRetryMs = 1_000
/** The minimum time between two polls. */
const minIntervalMs = 3_000
/**
 * The interval between polls is at least the last poll's duration times this factor. That limits the load on the
 * brokers: for each DescribeLogDirs request, a broker adds up the sizes of all its partitions.
 */
const idlePerPollMs = 20
/** While a disk is filling, it is polled at least this many times before it is expected to be full. */
const pollsUntilFull = 4
/**
 * At alert pace (for up to a minute after a change in the cluster), assume that a disk fills at 100 MB/s, because it
 * may suddenly do so after a failover.
 */
const maxFillBytesPerMs = 100_000

export class DisksSource extends BrokerSource<TimedBrokerSetup> implements Source<Disks> {
  readonly apis = ['ApiVersions', 'DescribeLogDirs', 'ListOffsets']
  readonly #uploads = new UploadWatch(this.pool, this.setup.clock)
  #last: { readonly startedAt: number; readonly found: Disks['brokers'] } | undefined

  async observe({ view }: Poll): Promise<Disks | undefined> {
    const startedAt = performance.now()
    const brokers = answeringBrokers(view)
    if (this.#last === undefined) {
      const isWaiting = brokers.length === 0
      this.pace = { ...this.setup.pace, ...(isWaiting && { calmMs: firstPollRetryMs, alertMs: firstPollRetryMs }) }
    }
    this.pool.retainOnly(brokers.map(({ address }) => address))
    const found = new Map<number, readonly LogDir[]>()
    const cordoned = new Set<number>()
    const unsupported = new Set<number>()
    const sums = view.topology && new SizeSums(asReported(view.topology.value).partitions)
    const contents = view.topology && new ContentSums(asReported(view.topology.value).partitions)
    await Promise.all(
      brokers.map(async ({ id, address, text }) => {
        const request = (call: typeof describeLogDirsCall) =>
          this.pool.request(address, call, this.pace.deadlineMs - requestMarginMs, 'optional')
        const withSizes = await request(describeLogDirsCall)
        const hasSizes = withSizes !== withheld
        const answer = hasSizes ? withSizes : await request(logDirStatesCall)
        if (answer === notOffered) {
          found.set(id, [])
          unsupported.add(id)
        }
        if (!answer.ok) return
        // Do not count a denied request as an error, because the missing ACL is already reported. The source
        // `reassignments` needs the same ACL, and reports it in kafka_ha_access_denied.
        if (answer.value.errorCode === errorCodes.clusterAuthorizationFailed) found.set(id, [])
        else if (refusals.has(answer.value.errorCode) && view.service.hidesInternals) found.set(id, [])
        else if (answer.value.errorCode !== 0) {
          this.setup.counters.failed(
            text,
            failed('protocol', `DescribeLogDirs: error ${answer.value.errorCode}`).failure,
          )
        } else if (answer.value.directories.length === 0) {
          found.set(id, [])
          unsupported.add(id)
        } else if (!answer.value.directories.some(hasKnownState)) {
          // The disks stay unknown, because an empty list in `found` would stand for a denied request.
          const detail = `DescribeLogDirs: error ${answer.value.directories[0]?.errorCode} for a log directory`
          this.setup.counters.failed(text, failed('protocol', detail).failure)
        } else {
          const online = answer.value.directories.filter(({ errorCode }) => errorCode === 0)
          if (online.length > 0 && online.every(({ isCordoned }) => isCordoned === true)) cordoned.add(id)
          found.set(
            id,
            answer.value.directories
              .filter(hasKnownState)
              .map(({ path, errorCode, size, totalBytes, usableBytes }) => ({
                path,
                isOnline: errorCode === 0,
                sizeBytes: errorCode === 0 && hasSizes ? size : undefined,
                totalBytes,
                usableBytes,
              })),
          )
          if (sums !== undefined && hasSizes) await inSlices(this.setup.counters, sums.add(id, online))
          if (contents !== undefined && hasSizes) await inSlices(this.setup.counters, contents.add(id, online))
        }
      }),
    )
    if (found.size === 0) return undefined
    this.#adjustPace(found, startedAt)
    const sizes = sums?.finish()
    const leftMs = this.pace.deadlineMs - (performance.now() - startedAt)
    const largest = sums && sizes && (await this.#uploads.withBacklogs(sums.largest, sizes, view, leftMs / 2))
    return {
      brokers: found,
      sizes,
      largest,
      contents: sizes && contents?.finish(sizes),
      ...(cordoned.size > 0 && { cordoned }),
      ...(unsupported.size > 0 && { unsupported }),
    }
  }

  /** Sets the poll interval according to the volume that will be full first. */
  #adjustPace(found: Disks['brokers'], startedAt: number): void {
    const before = this.#last
    this.#last = { startedAt, found }
    // The second poll follows the first soon, because no stop is allowed until the speed of the writes is known.
    const minMs = Math.max(minIntervalMs, before === undefined ? 0 : (performance.now() - startedAt) * idlePerPollMs)
    const normal = this.setup.pace
    let { calmMs, alertMs } = normal
    for (const [id, directories] of found) {
      for (const { path, usableBytes: free = 0 } of directories) {
        if (free === 0) continue
        const freeBefore = before?.found.get(id)?.find((directory) => directory.path === path)?.usableBytes ?? free
        const speed = before === undefined ? Infinity : Math.max(0, freeBefore - free) / (startedAt - before.startedAt)
        calmMs = Math.min(calmMs, free / speed / pollsUntilFull)
        alertMs = Math.min(alertMs, free / Math.max(speed, maxFillBytesPerMs) / pollsUntilFull)
      }
    }
    const bounded = (ms: number, normalMs: number): number => Math.min(normalMs, Math.max(minMs, ms))
    this.pace = { ...normal, calmMs: bounded(calmMs, normal.calmMs), alertMs: bounded(alertMs, normal.alertMs) }
  }
}
