/**
 * Finds the CA certificates that a Go program such as kafka_exporter trusts by default. Node ignores SSL_CERT_FILE,
 * SSL_CERT_DIR and the system's store.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { getCACertificates } from 'node:tls'
import { pemBlocks } from '../../model/helpers/pem.ts'
import { startedAs } from '../../model/helpers/program.ts'

/** Where the Linux distributions keep their bundle. Only the first that exists is read. */
const systemFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const systemDirectories = ['/etc/ssl/certs', '/etc/pki/tls/certs']

/** Limits for what is read. A system's store has about 300 files with 700 KiB. */
const maxFiles = 2_000
const maxBytes = 4 * 2 ** 20

/**
 * Node's default CAs together with the system's, as PEM. Undefined if the system's CAs add nothing, or do not apply.
 * They apply if SSL_CERT_FILE or SSL_CERT_DIR is set, or if the program was started under the name kafka_exporter.
 */
export function withSystemCas(env: NodeJS.ProcessEnv, { isKafkaExporter } = startedAs()): string | undefined {
  const file = env['SSL_CERT_FILE'] ?? ''
  const directories = env['SSL_CERT_DIR'] ?? ''
  if (file === '' && directories === '' && !isKafkaExporter) return undefined
  const ofSystem = readCertificates([
    file === '' ? (systemFiles.find((path) => existsSync(path)) ?? '') : file,
    ...(directories === '' ? systemDirectories : directories.split(delimiter)).flatMap(filesIn),
  ])
  const ofNode = new Set(getCACertificates().flatMap(certificatesOf))
  const all = new Set([...ofNode, ...ofSystem])
  return all.size > ofNode.size ? [...all].join('') : undefined
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name))
  } catch {
    return []
  }
}

/**
 * Reads the certificates in these files. Like Go, this skips what it cannot read. Only regular files are read, because
 * reading a FIFO or a device might never end.
 */
function readCertificates(paths: readonly string[]): readonly string[] {
  let bytesLeft = maxBytes
  return paths.slice(0, maxFiles).flatMap((path) => {
    try {
      const stats = statSync(path)
      if (!stats.isFile() || stats.size === 0 || stats.size > bytesLeft) return []
      bytesLeft -= stats.size
      return certificatesOf(readFileSync(path, 'latin1'))
    } catch {
      return []
    }
  })
}

function certificatesOf(text: string): readonly string[] {
  return pemBlocks(text).flatMap(({ label, pem }) => (label.endsWith('CERTIFICATE') ? pem : []))
}
