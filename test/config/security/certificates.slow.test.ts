import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { parse } from 'yaml'
import { type Loaded, loadConfig } from '../../../src/config/load.ts'
import { describeConfig } from '../../../src/config/redacted.ts'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'

let files: TlsMaterial
let server: { cert: string; key: string }
let other: { cert: string; key: string }
const writeFile = (name: string, text: string | Uint8Array) => {
  const path = join(files.directory, name)
  writeFileSync(path, text)
  return path
}

beforeAll(() => {
  files = makeTlsMaterial()
  server = files.issue('own')
  other = files.issue('other')
})
afterAll(() => files.remove())

function messageOf(loaded: Loaded): string {
  return loaded.ok ? 'no problem' : loaded.message.replaceAll(files.directory, '')
}

function loadedOf(loaded: Loaded) {
  if (!loaded.ok) throw new Error(loaded.message)
  return loaded
}

function configOf(loaded: Loaded) {
  return loadedOf(loaded).config
}

describe('TLS to Kafka', () => {
  const load = (...argv: string[]) => loadConfig(['--tls.enabled', ...argv], {})

  it('reads the files, and prints neither their contents nor the key', () => {
    const config = configOf(
      load(`--tls.ca-file=${files.ca}`, `--tls.cert-file=${server.cert}`, `--tls.key-file=${server.key}`),
    )
    expect(config.kafka.tls?.ca?.pem).toContain('BEGIN CERTIFICATE')
    expect(config.kafka.tls?.client?.key.reveal()).toContain('PRIVATE KEY')
    expect(JSON.stringify(config)).not.toContain('PRIVATE KEY')
    expect((parse(describeConfig(config)) as { kafka: unknown }).kafka).toMatchObject({
      tls: { ca: { path: files.ca }, client: { keyPath: server.key, key: '<secret>' }, insecureSkipVerify: false },
    })
    expect(describeConfig(config)).not.toContain('BEGIN')
  })

  it('validates their contents', () => {
    const pair = (cert: string, key: string) => messageOf(load(`--tls.cert-file=${cert}`, `--tls.key-file=${key}`))
    const junk = writeFile('junk.pem', 'hello')
    const torn = writeFile('torn.pem', '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n')
    const locked = writeFile(
      'locked.key',
      '-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n',
    )
    expect(pair(server.cert, server.key)).toBe('no problem')
    expect(pair(server.cert, other.key)).toBe(
      '--tls.cert-file: "/other.key" is not the private key of the certificate in "/own.pem"',
    )
    expect(pair(junk, server.key)).toBe('--tls.cert-file: "/junk.pem" contains no PEM certificate')
    expect(pair(torn, server.key)).toBe('--tls.cert-file: "/torn.pem" contains a certificate that cannot be parsed')
    expect(pair(server.cert, junk)).toBe('--tls.cert-file: "/junk.pem" contains no PEM private key')
    expect(pair(server.cert, locked)).toBe(
      '--tls.cert-file: "/locked.key" contains an encrypted private key; remove the passphrase: openssl pkey -in /locked.key -out /locked.key.open',
    )
    expect(messageOf(load(`--tls.ca-file=${server.key}`))).toBe(
      '--tls.ca-file: "/own.key" contains no PEM certificate, but a key',
    )
    expect(messageOf(load(`--tls.cert-file=${server.cert}`))).toBe('--tls.cert-file: requires --tls.key-file')
    expect(messageOf(load(`--evictions.cert-file=${server.cert}`))).toBe(
      '--evictions.cert-file: requires --evictions.key-file',
    )
  })
})

describe('certificate file formats', () => {
  const openssl = (...args: string[]) => execFileSync('openssl', args, { cwd: files.directory, stdio: 'pipe' })
  const loadCa = (path: string) => loadConfig(['--tls.enabled', `--tls.ca-file=${path}`], {})
  const client = (cert: string, key: string) =>
    loadConfig(['--tls.enabled', `--tls.cert-file=${cert}`, `--tls.key-file=${key}`], {})

  it('a CA bundle yields all its certificates, however it was concatenated or encoded', () => {
    const [one, two] = [readFileSync(files.ca, 'utf8'), readFileSync(files.otherCa, 'utf8')]
    const both = one + two
    const text = openssl('x509', '-text', '-in', files.ca).toString()
    for (const [what, content] of Object.entries({
      joined: one.trimEnd() + two,
      'from Windows': both.replaceAll('\n', '\r\n'),
      'from PowerShell': Buffer.from(`\ufeff${both}`, 'utf16le'),
      indented: both.replaceAll(/^/gm, '    '),
      'in one line': both.replaceAll('\n', '\\n'),
      explained: text + two,
    })) {
      const { ca } = loadedOf(loadCa(writeFile('bundle.pem', content))).config.kafka.tls ?? {}
      expect(ca?.pem, what).toBe(both)
    }
  })

  it('a certificate may share a file with its key, in every key format that OpenSSL writes', () => {
    openssl('ecparam', '-name', 'prime256v1', '-genkey', '-out', 'parameters.key')
    openssl('req', '-x509', '-key', 'parameters.key', '-subj', '/CN=p', '-out', 'parameters.pem')
    openssl('genrsa', '-traditional', '-out', 'rsa.key', '2048')
    openssl('req', '-x509', '-key', 'rsa.key', '-subj', '/CN=r', '-out', 'rsa.pem')
    for (const name of ['parameters', 'rsa', 'own']) {
      const [cert, key] = ['pem', 'key'].map((end) => readFileSync(join(files.directory, `${name}.${end}`), 'utf8'))
      const path = writeFile('both.pem', `${key}${cert}`)
      const { tls } = loadedOf(client(path, path)).config.kafka
      expect(() => createSecureContext({ cert: tls?.client?.cert.pem, key: tls?.client?.key.reveal() })).not.toThrow()
    }
  })

  it('the error for a non-PEM file includes a conversion command that works', () => {
    openssl('x509', '-in', server.cert, '-outform', 'der', '-out', 'own.der')
    openssl('pkey', '-in', server.key, '-outform', 'der', '-out', 'key.der')
    openssl('pkcs12', '-export', '-in', server.cert, '-inkey', server.key, '-passout', 'pass:', '-out', 'own.p12')
    openssl('crl2pkcs7', '-nocrl', '-certfile', server.cert, '-outform', 'der', '-out', 'own.p7b')
    openssl('pkey', '-in', server.key, '-aes256', '-passout', 'pass:', '-out', 'locked.key')
    writeFile('base64.pem', readFileSync(server.cert).toString('base64'))
    const follow = (loaded: Loaded): string => {
      const command = /(?:openssl|base64) .*? (?:-out|>) \S+/.exec(loaded.ok ? '' : loaded.message)?.[0] ?? 'false'
      const password = command.includes('pkcs12') || command.includes('locked') ? ' -passin pass:' : ''
      execFileSync('sh', ['-c', command + password], { stdio: 'pipe' })
      return command.split(' ').pop() ?? ''
    }
    const at = (name: string) => join(files.directory, name)
    for (const name of ['own.der', 'own.p12', 'own.p7b', 'base64.pem']) {
      const made = follow(client(at(name), server.key))
      expect(client(made, server.key).ok, name).toBe(true)
    }
    for (const name of ['key.der', 'locked.key']) {
      const made = follow(client(server.cert, at(name)))
      expect(client(server.cert, made).ok, name).toBe(true)
    }
    const store = loadCa(writeFile('trust.jks', Uint8Array.of(0xfe, 0xed, 0xfe, 0xed, 0, 0, 0, 2)))
    expect(store.ok || store.message).toContain('is not text, but a Java key store: keytool -importkeystore ')
  })

  it('a file without a currently valid certificate causes a warning', () => {
    openssl('req', '-x509', '-key', server.key, '-subj', '/CN=long', '-days', '3650', '-out', 'long.pem')
    openssl('req', '-x509', '-key', server.key, '-subj', '/CN=ca', '-days', '2', '-out', 'short.pem')
    const [short, long] = [join(files.directory, 'short.pem'), join(files.directory, 'long.pem')]
    const both = writeFile('mixed.pem', readFileSync(short, 'utf8') + readFileSync(long, 'utf8'))
    const at = (days: number, path: string) => {
      vi.setSystemTime(Date.now() + days * 86_400_000)
      const { warnings } = loadedOf(loadCa(path))
      vi.useRealTimers()
      return warnings
        .join()
        .replaceAll(/"\/.*\//g, '"')
        .replace(/T.*/, '')
    }
    const day = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10)
    expect(at(0, short)).toBe('')
    expect(at(9, short)).toBe(`--tls.ca-file: the certificate of "CN=ca" in "short.pem" expired on ${day(2)}`)
    expect(at(-9, short)).toBe(`--tls.ca-file: the certificate of "CN=ca" in "short.pem" is not valid before ${day(0)}`)
    expect(at(9, both)).toBe('')
  })
})

it.each([
  ['keyUsage=critical,keyCertSign', true],
  ['keyUsage=digitalSignature,keyCertSign', true],
  ['keyUsage=digitalSignature', false],
  ['keyUsage=keyCertSign\nbasicConstraints=CA:TRUE', false],
])('warns of a trusted issuer without basic constraints: %j', (extensions, isWarned) => {
  const config = writeFile(
    'issuer.cnf',
    `[req]\ndistinguished_name=dn\nx509_extensions=ext\n[dn]\n[ext]\n${extensions}\n`,
  )
  const request = ['req', '-new', '-x509', '-key', server.key, '-subj', '/CN=issuer', '-config', config]
  const ca = writeFile('issuer.pem', execFileSync('openssl', request))
  const properties = writeFile('issuer.properties', `security.protocol=SSL\nssl.ca.location=${ca}\n`)
  for (const args of [['--tls.enabled', `--tls.ca-file=${ca}`], [`--command-config=${properties}`]]) {
    const { warnings } = loadedOf(loadConfig(['--kafka.server=127.0.0.1:1', ...args], {}))
    expect(warnings.some((warning) => warning.includes('has no basic constraints'))).toBe(isWarned)
  }
})
