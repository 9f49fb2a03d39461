/**
 * Reads the trust store and the key store that client.properties names or contains, and returns them as PEM. A file's
 * format is taken from its content, because keytool writes PKCS#12 since Java 9, even into a file that is named .jks.
 */
import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto'
import { isAbsolute } from 'node:path'
import { pemOf } from '../../model/helpers/pem.ts'
import { decodeText } from '../../model/text/decode.ts'
import { shellWord } from '../../model/text/shell.ts'
import { binaryFormatHint, isJavaKeyStore, isPkcs12, mangledStoreHint } from '../security/certificate-formats.ts'
import {
  checkCertificates,
  checkPair,
  isEncryptedKey,
  issuerWarning,
  validityWarning,
} from '../security/certificates.ts'
import type { KeyPair, PemFile } from '../config.ts'
import { isInvalid, show, type Invalid } from '../values/invalid.ts'
import { identityIn } from '../security/key-stores/identity.ts'
import { openStore } from '../security/key-stores/open.ts'
import type { KeyStore, StoreFailure } from '../security/key-stores/store.ts'
import type { Files, StoredTls } from '../input/layer.ts'
import { maxFileBytes, readBytes } from '../input/read-file.ts'
import { Secret } from '../values/secret.ts'
import type { ClientProperties, Setting } from './client-properties.ts'
import type { Key } from './keys.ts'
import { tlsPolicy } from './tls-policy.ts'

type StoreName = 'truststore' | 'keystore'

/** PEM text, and the setting that it came from. */
interface Pem extends PemFile {
  readonly origin: string
}

interface StoreFile {
  readonly origin: string
  readonly path: string
  readonly bytes: Uint8Array
}

/** The content of a file, or of a setting with inline PEM. */
type Content = Pem | StoreFile

/** The TLS settings of the file. A store that an option replaces is not read. */
export function storedTlsOf(
  properties: ClientProperties,
  files: Files,
  replaced = { ca: false, client: false },
): StoredTls {
  const stores = new Stores(properties, files)
  const ca = replaced.ca ? undefined : stores.trusted()
  const client = replaced.client ? undefined : stores.client(ca)
  return { ...tlsPolicy(properties), ...(ca && { ca }), ...(client && { client }) }
}

class Stores {
  readonly #properties: ClientProperties
  readonly #files: Files

  constructor(properties: ClientProperties, files: Files) {
    this.#properties = properties
    this.#files = files
  }

  /** undefined if the file names no trust store, and after an error. */
  trusted(): PemFile | undefined {
    const inline = this.#inline('ssl.truststore.certificates', 'ssl.ca.pem')
    const location = this.#location('truststore', 'ssl.truststore.location', 'ssl.ca.location')
    // For librdkafka, `probe` means the system's CAs.
    const content = inline ?? (location?.value === 'probe' ? undefined : this.#read(location))
    const found = content && ('pem' in content ? content : this.#trustedIn(content))
    if (found === undefined) return undefined
    const checked = this.#files.once(`certificates in ${found.pem}`, () => checkCertificates(found))
    const warning = isInvalid(checked) ? undefined : issuerWarning(checked, found.path)
    if (warning !== undefined) this.#properties.warn(found, warning)
    return this.#isValid(found, checked) ? { path: found.path, pem: pemOf('CERTIFICATE', found.pem) } : undefined
  }

  /** undefined if the file names no client certificate, and after an error. */
  client(trusted: PemFile | undefined): KeyPair | undefined {
    const found = this.#chainAndKey(trusted)
    if (found === undefined) return undefined
    const [chain, key] = [found.chain, this.#decrypted(found.key)]
    if (key === undefined || !this.#isValid(chain, checkPair(chain, key))) return undefined
    const cert = { path: chain.path, pem: pemOf('CERTIFICATE', chain.pem) }
    return { cert, keyPath: key.path, key: new Secret(pemOf('PRIVATE KEY', key.pem)) }
  }

  #chainAndKey(trusted: PemFile | undefined): { readonly chain: Pem; readonly key: Pem } | undefined {
    const properties = this.#properties
    const errorsBefore = properties.findings.problems.length
    const chain =
      this.#inline('ssl.keystore.certificate.chain', 'ssl.certificate.pem') ?? this.#pemAt('ssl.certificate.location')
    const key = this.#inline('ssl.keystore.key', 'ssl.key.pem') ?? this.#pemAt('ssl.key.location')
    if (properties.findings.problems.length > errorsBefore) return undefined
    if (chain !== undefined && key !== undefined) return { chain, key }
    const half = chain ?? key
    if (half !== undefined) {
      const missing = chain
        ? 'ssl.keystore.key or ssl.key.location'
        : 'ssl.keystore.certificate.chain or ssl.certificate.location'
      properties.problem(half, `requires ${missing}`)
      return undefined
    }
    const content = this.#read(this.#location('keystore', 'ssl.keystore.location'))
    return content && ('pem' in content ? { chain: content, key: content } : this.#clientIn(content, trusted))
  }

  #inline(...keys: readonly Key[]): Pem | undefined {
    const setting = this.#properties.secret(...keys)
    if (setting === undefined) return undefined
    if (setting.value.includes('-----END '))
      return { origin: setting.origin, path: this.#properties.path, pem: setting.value }
    this.#properties.problem(setting, 'is not a whole PEM text: end each of its lines but the last with \\')
    return undefined
  }

  #pemAt(key: Key): Pem | undefined {
    const content = this.#read(this.#properties.setting(key))
    if (content === undefined || 'pem' in content) return content
    this.#properties.problem(content, `${show(content.path)} is a key store: name it in ssl.keystore.location`)
    return undefined
  }

  /**
   * The setting with the store's path. A store of a type without a file, such as PKCS11 or Windows-ROOT, is an error.
   * Ignoring it would trust other CAs, or drop the client certificate.
   */
  #location(store: StoreName, ...keys: readonly Key[]): Setting | undefined {
    const type = this.#properties.setting(`ssl.${store}.type`)
    if (type === undefined || /^(PKCS12|PEM|JKS|JCEKS)$/i.test(type.value)) return this.#properties.setting(...keys)
    this.#properties.problem(type, `${show(type.value)} cannot be read: export the store as PKCS12 or PEM`)
    return undefined
  }

  #read(location: Setting | undefined): Content | undefined {
    if (location === undefined) return undefined
    const content = contentAt(location, this.#files)
    if (!isInvalid(content)) return content
    this.#properties.problem(location, content.problem)
    return undefined
  }

  #open(file: StoreFile, name: StoreName): KeyStore | undefined {
    const properties = this.#properties
    const errorsBefore = properties.findings.problems.length
    const store = properties.secret(`ssl.${name}.password`)?.value
    // keytool gives a key the password of its store when it converts a store, whatever ssl.key.password says.
    const keys = name === 'keystore' ? [properties.secret('ssl.key.password')?.value ?? [], store ?? ''].flat() : []
    if (properties.findings.problems.length > errorsBefore) return undefined
    const opened = openStore(file.bytes, { store, keys: [...new Set(keys)] })
    if (!('failure' in opened)) return opened
    const isUtf8 = [store ?? '', ...keys].some((password) => /[\xc2-\xf4][\x80-\xbf]/.test(password))
    const hint = isUtf8 ? "; as in Kafka's tools, a password is read as ISO 8859-1: write \\u00e4 for ä" : ''
    properties.problem(file, `${show(file.path)} ${failureText(opened, name, file, store !== undefined)}${hint}`)
    return undefined
  }

  /**
   * The certificates to trust, chosen as Java does: those that are marked as trusted, and those of the store's own
   * keys. The CAs in the chains of these keys are not trusted.
   */
  #trustedIn(content: StoreFile): Pem | undefined {
    const all = this.#open(content, 'truststore')?.certificates
    if (all === undefined) return undefined
    if (all.length === 0) {
      this.#properties.problem(content, `${show(content.path)} contains no certificate`)
      return undefined
    }
    const anchors = all.filter(({ isTrusted, hasKey }) => isTrusted || hasKey)
    // If no certificate qualifies, trust all. OpenSSL marks none as trusted, and a store without a key can only be
    // meant as a list of CAs.
    const pem = (anchors.length > 0 ? anchors : all).map(({ certificate }) => certificate.toString()).join('')
    return { origin: content.origin, path: content.path, pem }
  }

  #clientIn(content: StoreFile, trusted: PemFile | undefined): { readonly chain: Pem; readonly key: Pem } | undefined {
    const store = this.#open(content, 'keystore')
    if (store === undefined) return undefined
    const { origin, path } = content
    const identity = identityIn(store, trusted?.pem ?? '', Date.now())
    if (identity === undefined) {
      if (store.keys.length > 0)
        this.#properties.problem(content, `${show(path)} contains no certificate for its private key`)
      else this.#properties.warn(content, `${show(path)} contains no private key, so no client certificate is sent`)
      return undefined
    }
    if (store.keys.length > 1) {
      const used = `that of ${show(identity.certificate.subject.replaceAll('\n', ', '))} is used`
      const remedy = `to use another, copy it into a store of its own: ${conversionOf(path)} -srcalias ALIAS`
      this.#properties.warn(content, `${show(path)} has ${store.keys.length} private keys, and ${used}; ${remedy}`)
    }
    return { chain: { origin, path, pem: identity.chain.join('') }, key: { origin, path, pem: pemOfKey(identity.key) } }
  }

  #decrypted(key: Pem): Pem | undefined {
    if (!isEncryptedKey(key.pem)) return key
    const passphrase = this.#properties.secret('ssl.key.password')?.value
    try {
      return {
        ...key,
        pem: pemOfKey(createPrivateKey({ key: pemOf('PRIVATE KEY', key.pem), passphrase: passphrase ?? '' })),
      }
    } catch {
      const why = passphrase === undefined ? 'is missing' : 'is wrong, or the cipher is obsolete (DES, RC2, RC4)'
      this.#properties.problem(key, `the private key is encrypted, and ssl.key.password ${why}`)
      return undefined
    }
  }

  #isValid(source: Pem, checked: readonly X509Certificate[] | Invalid): boolean {
    const warning = isInvalid(checked) ? undefined : validityWarning(checked, source.path, Date.now())
    if (warning !== undefined) this.#properties.warn(source, warning)
    if (isInvalid(checked)) this.#properties.problem(source, checked.problem)
    return !isInvalid(checked)
  }
}

function contentAt({ value: path, origin }: Setting, files: Files): Content | Invalid {
  const read = readBytes(path, files.readFile)
  if (isInvalid(read)) {
    const hint = isAbsolute(path) ? '' : "; as in Kafka's tools, a relative path starts at the working directory"
    return { problem: `${read.problem}${hint}` }
  }
  const { bytes } = read
  if (bytes.length > maxFileBytes) return { problem: `${show(path)} is larger than 1 MiB` }
  if (isPkcs12(bytes) || isJavaKeyStore(bytes)) return { origin, path, bytes }
  const mangled = mangledStoreHint(bytes, path)
  if (mangled !== undefined) return { problem: `${show(path)} is ${mangled}` }
  const pem = decodeText(bytes)
  if (pem !== undefined) return { origin, path, pem }
  return { problem: `${show(path)} is ${binaryFormatHint(bytes, path) ?? 'not JKS, PKCS#12 or PEM'}` }
}

function conversionOf(path: string): string {
  const target = `${path.replace(/\.(jks|jceks)$/i, '')}.p12`
  return `keytool -importkeystore -srckeystore ${shellWord(path)} -destkeystore ${shellWord(target)} -deststoretype pkcs12`
}

function failureText(failed: StoreFailure, store: StoreName, { path, bytes }: StoreFile, hasPassword: boolean): string {
  switch (failed.failure) {
    case 'store password':
      return `cannot be opened: ssl.${store}.password is ${hasPassword ? 'wrong' : 'missing'}`
    case 'checksum':
      return `cannot be opened: ssl.${store}.password is wrong, or the file is damaged`
    case 'key password':
      return 'has a private key that neither ssl.key.password nor ssl.keystore.password opens'
    case 'malformed':
      return `is a damaged or truncated ${isPkcs12(bytes) ? 'PKCS#12 file' : 'Java key store'}`
    case 'unsupported': {
      const command = isJavaKeyStore(bytes)
        ? conversionOf(path)
        : `openssl pkcs12 -legacy -nodes -in ${shellWord(path)} -out ${shellWord(`${path}.pem`)}`
      return `uses ${failed.what}; convert it, then set ssl.${store}.location to the new file: ${command}`
    }
  }
}

export function pemOfKey(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' })
}
