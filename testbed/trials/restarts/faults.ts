/** Ways to make every start of a stopped broker fail. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { freePorts } from '../../helpers/ports.ts'
import type { Cluster } from '../../types.ts'

export const broker = 2
export const unit = `kafka${broker}` as const
export const wrongPassword = 'former-one'

type Repair = () => void

export interface StartFault {
  /** The words that explain the fault, which the first alert must have. */
  readonly words: RegExp
  readonly isLogged: boolean
  readonly inject: (cluster: Cluster) => Repair | Promise<Repair>
}

function editSettings(cluster: Cluster, edit: (settings: string) => string): Repair {
  const file = join(cluster.directory, unit, 'server.properties')
  const settings = readFileSync(file, 'utf8')
  writeFileSync(file, edit(settings))
  return () => writeFileSync(file, settings)
}

async function addKeyStore(cluster: Cluster): Promise<Repair> {
  const store = join(cluster.directory, 'new.p12')
  execFileSync(
    'keytool',
    [...'-genkeypair -keyalg EC -dname CN=test -storepass renewed-one -keystore'.split(' '), store],
    { stdio: 'ignore', timeout: 60_000 },
  )
  const [port] = await freePorts(1)
  return editSettings(cluster, (settings) =>
    [
      settings.replace(/^listeners=.*/m, `$&,SSL://127.0.0.1:${port}`),
      `ssl.keystore.location=${store}`,
      'ssl.keystore.type=PKCS12',
      `ssl.keystore.password=${wrongPassword}`,
    ].join('\n'),
  )
}

/** Takes the broker's port with a listener that accepts connections and never responds, as a starting broker can. */
async function takePort(cluster: Cluster): Promise<Repair> {
  const { host, port } = cluster.brokers[broker - 1] ?? {}
  const sockets: Socket[] = []
  const server = createServer((socket) => sockets.push(socket.on('error', () => undefined)))
  await once(server.listen({ host, port }), 'listening')
  return () => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
}

/** Makes the JVM load an agent that does not exist, through this process's environment, which the servers inherit. */
function addMissingAgent(): Repair {
  const before = process.env['JAVA_TOOL_OPTIONS'] ?? ''
  process.env['JAVA_TOOL_OPTIONS'] = '-javaagent:missing.jar'
  return () => (process.env['JAVA_TOOL_OPTIONS'] = before)
}

export const startFaults: Readonly<Record<string, StartFault>> = {
  setting: {
    words: /log\.retention\.hours/,
    isLogged: true,
    inject: (cluster) => editSettings(cluster, (settings) => `${settings}\nlog.retention.hours=7d\n`),
  },
  password: { words: /password was incorrect/, isLogged: true, inject: addKeyStore },
  port: { words: /already in use/, isLogged: true, inject: takePort },
  jvm: { words: /service's output/, isLogged: false, inject: addMissingAgent },
}
