/** AWS on loopback: the endpoints that issue a role's credentials, and a broker that asks for IAM authentication. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { FakeBroker } from './broker.ts'
import { requireSasl } from './sasl.ts'

/** The response of a credentials endpoint. The ID of each access key names the endpoint that issued it. */
function responseTo(path: string, body: string): string {
  const Expiration = new Date(Date.now() + 3_600_000).toISOString()
  const json = (AccessKeyId: string) => JSON.stringify({ AccessKeyId, SecretAccessKey: 's', Token: 't', Expiration })
  if (path === '/container') return json('Container')
  if (path === '/latest/api/token') return 'token'
  if (path.endsWith('/security-credentials/')) return 'role'
  if (path.endsWith('/security-credentials/role')) return json('Instance')
  const action = new URLSearchParams(body).get('Action') ?? ''
  const element = (name: string, content: string): string => `<${name}>${content}</${name}>`
  const fields = Object.entries({ AccessKeyId: action, SecretAccessKey: 's', SessionToken: 't', Expiration })
  const credentials = element('Credentials', fields.map(([name, value]) => element(name, value)).join(''))
  return element(`${action}Response`, element(`${action}Result`, credentials))
}

export async function startFakeAws() {
  const server = createServer((request, response) => {
    void text(request).then((body) => response.end(responseTo(request.url ?? '', body)))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const broker = await FakeBroker.start()
  broker.metadata = { ...broker.metadata, brokers: [{ id: 1, ...broker.address }] }
  const signers = new Set<string>()
  requireSasl(broker, 'OAUTHBEARER', () => (message) => {
    const token = Buffer.from(/Bearer ([\w-]+)/.exec(message)?.[1] ?? '', 'base64url').toString()
    signers.add(/X-Amz-Credential=(\w+)/.exec(token)?.[1] ?? '')
    return { bytes: '' }
  })
  return {
    url,
    /** The IDs of the access keys with which clients have authenticated. */
    signers,
    flags: [`--kafka.server=${broker.text}`, '--sasl.enabled', '--sasl.mechanism=awsiam'],
    /** Keeps the SDK away from AWS and from the machine's metadata service. */
    env: {
      AWS_REGION: 'eu-central-1',
      AWS_ENDPOINT_URL: url,
      AWS_ENDPOINT_URL_STS: url,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: url,
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    stop(): void {
      broker.kill()
      server.close().closeAllConnections()
    },
  }
}
