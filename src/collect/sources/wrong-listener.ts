/**
 * Diagnoses a wrong address in `--zookeeper.server`: the address accepts connections, but has never responded like
 * ZooKeeper. This module finds out what listens there, so that the error message can name the fix.
 */
import { apiVersionsCall } from '../kafka/api-versions.ts'
import { Connection, type ConnectionOptions } from '../kafka/connection.ts'
import type { Address } from '../../model/helpers/address.ts'
import { failed, type Failure } from '../../model/helpers/result.ts'
import { openSocket } from '../net/socket.ts'
import { sendWord, type WordRequest } from '../zookeeper/four-letter-words.ts'

/** Certificates are not verified, because these probes send no secret and need no authentication. */
const unverifiedTls = { rejectUnauthorized: false }

/**
 * Identifies what listens at the address, or resolves with undefined if it cannot. This takes up to four steps, and
 * each step gets the full `deadlineMs`.
 */
export async function wrongListener(asking: Omit<WordRequest, 'word'>): Promise<Failure | undefined> {
  const { address, tls, deadlineMs, signal } = asking
  const isTls = await speaksTls(address, deadlineMs)
  if (signal?.aborted === true) return undefined
  if (await speaksKafka(address, isTls ? unverifiedTls : undefined, deadlineMs)) {
    return failed('protocol', "a Kafka broker or controller listens here: give ZooKeeper's client port").failure
  }
  if (isTls && tls === undefined) {
    return failed('tls', 'this port requires TLS: set --zookeeper.tls.enabled').failure
  }
  if (isTls || tls === undefined) return undefined
  const plain = await sendWord({ ...asking, word: 'srvr', tls: undefined })
  const isZookeeper = plain.ok && /^(Zookeeper version|srvr is not executed|This ZooKeeper)/.test(plain.value)
  const detail = "this is ZooKeeper's plain port, and TLS is enabled: give its secureClientPort"
  return isZookeeper ? failed('tls', detail).failure : undefined
}

/** Whether the port uses TLS. Also true if the server rejects the handshake with a TLS alert. */
async function speaksTls(address: Address, deadlineMs: number): Promise<boolean> {
  const opened = await openSocket(address, unverifiedTls, deadlineMs)
  if (!opened.ok) return /\balert\b/i.test(opened.failure.detail)
  opened.value.on('error', () => undefined)
  opened.value.destroy()
  return true
}

/** A broker responds to ApiVersions before authentication. */
async function speaksKafka(address: Address, secure: WordRequest['tls'], deadlineMs: number): Promise<boolean> {
  const options: ConnectionOptions = { clientId: 'kafka-ha-exporter', tls: secure, authenticator: undefined }
  const connection = await Connection.connect(address, options, {}, deadlineMs)
  if (!connection.ok) return false
  const versions = await connection.value.request(apiVersionsCall, deadlineMs)
  connection.value.destroy()
  return versions.ok
}
