/** The cluster's name server: A records for Services, and for the pods of headless Services, ready or not. */
import { createSocket, type Socket } from 'node:dgram'
import { GATEWAY } from './network.ts'
import type { Pod, Service } from './objects.ts'

const HEADER_BYTES = 12
const TYPE_A = 1
const FOUND = 0x8580
const NO_SUCH_NAME = 0x8583
/** A pointer to the question's name, type A, class IN, a TTL of 1 s, and the length of an address. */
const RECORD_START = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 1, 0, 4]

export function startNameServer(pods: ReadonlyMap<string, Pod>, services: ReadonlyMap<string, Service>): Socket {
  function addressesOf(name: string): readonly string[] {
    const [, host, service, namespace] = /^(?:([^.]+)\.)?([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?$/.exec(name) ?? []
    const found = [...services.values()].find(
      ({ metadata }) => metadata.name === service && metadata.namespace === namespace,
    )
    const clusterIp = found?.spec.clusterIP
    if (clusterIp !== 'None') return clusterIp === undefined || host !== undefined ? [] : [clusterIp]
    return [...pods.values()]
      .filter(({ metadata, spec }) => metadata.namespace === namespace && spec.subdomain === service)
      .filter(({ spec }) => host === undefined || spec.hostname === host)
      .flatMap(({ status }) => status.podIP ?? [])
  }

  const socket = createSocket('udp4', (query, sender) => {
    const labels: string[] = []
    let at = HEADER_BYTES
    for (let length = query[at++] ?? 0; length > 0; length = query[at++] ?? 0) {
      labels.push(query.toString('ascii', at, at + length))
      at += length
    }
    const addresses = addressesOf(labels.join('.').toLowerCase())
    const answers = query.readUInt16BE(at) === TYPE_A ? addresses : []
    const head = Buffer.from(query.subarray(0, at + 4))
    head.writeUInt16BE(addresses.length > 0 ? FOUND : NO_SUCH_NAME, 2)
    head.writeUInt16BE(answers.length, 6)
    head.writeUInt32BE(0, 8)
    const records = answers.map((address) => Buffer.from([...RECORD_START, ...address.split('.').map(Number)]))
    // Ignore errors, because the pod that asked may be gone.
    socket.send([head, ...records], sender.port, sender.address, () => undefined)
  })
  return socket.bind(53, GATEWAY)
}
