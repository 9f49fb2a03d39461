import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts, isFree } from '../../testbed/helpers/ports.ts'
import { eventually } from './exporter-process.ts'

export const realm = 'DRILL.TEST'

const programs = ['kdb5_util', 'kadmin.local', 'krb5kdc', 'kinit', 'kvno'] as const

/** The programs and packages that the Kerberos tests need and that are not installed. */
export const missingForKerberos: readonly string[] = [
  ...programs.filter((program) => spawnSync(program, ['-?']).error !== undefined),
  ...(existsSync('node_modules/kerberos') ? [] : ['the npm package kerberos']),
]

/** A real MIT Kerberos KDC on 127.0.0.1, with its own realm. */
export class Kdc {
  /** The path of the krb5.conf for clients. */
  readonly configPath: string
  readonly directory: string
  readonly #env: NodeJS.ProcessEnv
  readonly #port: number
  #process: ChildProcess | undefined

  private constructor(port: number) {
    this.#port = port
    this.directory = mkdtempSync(join(tmpdir(), 'kafka-ha-kdc-'))
    this.configPath = this.config('krb5.conf')
    const profile = join(this.directory, 'kdc.conf')
    const database = join(this.directory, 'principal')
    writeFileSync(
      profile,
      `[kdcdefaults]
        kdc_listen = 127.0.0.1:${port}
        kdc_tcp_listen = 127.0.0.1:${port}
      [realms]
        ${realm} = {
          database_name = ${database}
          key_stash_file = ${database}.stash
          acl_file = ${database}.acl
        }
      [logging]
        kdc = FILE:${join(this.directory, 'kdc.log')}
      `,
    )
    this.#env = { ...process.env, KRB5_CONFIG: this.configPath, KRB5_KDC_PROFILE: profile }
    this.#run('kdb5_util', ['create', '-s', '-P', 'master', '-r', realm])
  }

  static async start(): Promise<Kdc> {
    const [port = 0] = await freePorts(1)
    const kdc = new Kdc(port)
    await kdc.start()
    return kdc
  }

  async start(): Promise<void> {
    this.#process = spawn('krb5kdc', ['-n'], { env: this.#env, stdio: 'ignore' })
    await eventually(async () => ((await isFree(this.#port)) ? undefined : true))
  }

  async kill(): Promise<void> {
    if (this.#process?.kill('SIGKILL') === true) await once(this.#process, 'exit')
  }

  /** Writes another krb5.conf for this realm, and returns its path. `more` holds additional lines for [libdefaults]. */
  config(name: string, more = ''): string {
    const path = join(this.directory, name)
    const defaults = `default_realm = ${realm}\ndns_lookup_kdc = false\nudp_preference_limit = 1\n${more}`
    writeFileSync(path, `[libdefaults]\n${defaults}\n[realms]\n${realm} = {\nkdc = 127.0.0.1:${this.#port}\n}\n`)
    return path
  }

  /** Creates a principal with random keys, and returns the path of its keytab. */
  keytabOf(principal: string): string {
    const path = join(this.directory, `${principal.replaceAll('/', '-')}.keytab`)
    this.admin(`addprinc -randkey ${principal}`)
    this.admin(`ktadd -k ${path} ${principal}`)
    return path
  }

  admin(command: string): void {
    this.#run('kadmin.local', ['-r', realm, '-q', command])
  }

  async remove(): Promise<void> {
    await this.kill()
    rmSync(this.directory, { recursive: true, force: true })
  }

  #run(program: string, args: readonly string[]): void {
    const { status, stderr } = spawnSync(program, args, { env: this.#env, encoding: 'utf8', timeout: 60_000 })
    if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr}`)
  }
}
