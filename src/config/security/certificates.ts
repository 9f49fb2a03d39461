/**
 * Reads and validates PEM certificates and private keys, so that a bad file fails at startup and not in a TLS
 * handshake.
 */
import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto'
import { createSecureContext } from 'node:tls'
import { pemBlocks, pemOf } from '../../model/helpers/pem.ts'
import { shellWord } from '../../model/text/shell.ts'
import { contentHint } from './certificate-formats.ts'
import type { KeyPair, PemFile } from '../config.ts'
import type { OptionName } from '../options.ts'
import type { Validator } from '../validator.ts'
import { Secret } from '../values/secret.ts'
import { isInvalid, show, type Invalid } from '../values/invalid.ts'

/** The CA certificates in the file at `path`; undefined if the path is empty or the file is unreadable. */
export function readCaCertificates(validator: Validator, option: OptionName, path: string): PemFile | undefined {
  const pem = path === '' ? undefined : validator.textOfFile(option, path)
  if (pem === undefined) return undefined
  const checked = validator.once(`certificates ${path}`, () => checkCertificates({ path, pem }))
  report(validator, [option], path, checked)
  const warning = isInvalid(checked) ? undefined : issuerWarning(checked, path)
  if (warning !== undefined) validator.warn(option, warning)
  return validator.once(`bundle ${path}`, () => ({ path, pem: pemOf('CERTIFICATE', pem) }))
}

/** Reads a certificate and its private key. Both paths may point to the same file. */
export function readPair(
  validator: Validator,
  options: readonly [cert: OptionName, key: OptionName],
  certPath: string,
  keyPath: string,
): KeyPair | undefined {
  const [cert, key] = [certPath, keyPath].map((path, i) =>
    path === '' ? undefined : validator.textOfFile(options[i] ?? options[0], path),
  )
  if (cert === undefined || key === undefined) return undefined
  const check = () => checkPair({ path: certPath, pem: cert }, { path: keyPath, pem: key })
  report(validator, options, certPath, validator.once(`pair ${certPath}\0${keyPath}`, check))
  const secret = new Secret(pemOf('PRIVATE KEY', key))
  return { cert: { path: certPath, pem: pemOf('CERTIFICATE', cert) }, keyPath, key: secret }
}

/** Reports invalid certificates as an error, and expired certificates as a warning. */
function report(
  validator: Validator,
  options: readonly [OptionName, ...OptionName[]],
  path: string,
  checked: readonly X509Certificate[] | Invalid,
): void {
  const warning = isInvalid(checked) ? undefined : validityWarning(checked, path, Date.now())
  if (isInvalid(checked)) validator.problem(options, checked.problem)
  else if (warning !== undefined) validator.warn(options[0], warning)
}

/** The file must contain at least one certificate, and every certificate must parse. */
export function checkCertificates({ pem, path }: PemFile): readonly X509Certificate[] | Invalid {
  const blocks = pemBlocks(pem).filter(({ label }) => label.endsWith('CERTIFICATE'))
  if (blocks.length === 0) return { problem: `${show(path)} contains no PEM certificate${contentHint(pem, path)}` }
  try {
    return blocks.map((block) => new X509Certificate(block.pem))
  } catch {
    return { problem: `${show(path)} contains a certificate that cannot be parsed` }
  }
}

export function isEncryptedKey(pem: string): boolean {
  return /-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: 4,ENCRYPTED/.test(pem)
}

function readPrivateKey({ pem, path }: PemFile): KeyObject | Invalid {
  if (isEncryptedKey(pem)) {
    const command = `openssl pkey -in ${shellWord(path)} -out ${shellWord(`${path}.open`)}`
    return {
      problem: `${show(path)} contains an encrypted private key; remove the passphrase: ${command}`,
    }
  }
  try {
    return createPrivateKey(pemOf('PRIVATE KEY', pem))
  } catch {
    return { problem: `${show(path)} contains no PEM private key${contentHint(pem, path)}` }
  }
}

/**
 * Checks that the private key matches the first certificate and that OpenSSL accepts both. OpenSSL's error reasons are
 * safe to print: they contain no key material.
 */
export function checkPair(cert: PemFile, key: PemFile): readonly X509Certificate[] | Invalid {
  const certificates = checkCertificates(cert)
  if (isInvalid(certificates)) return certificates
  const privateKey = readPrivateKey(key)
  if (isInvalid(privateKey)) return privateKey
  const position = certificates.findIndex((certificate) => certificate.checkPrivateKey(privateKey))
  if (position > 0) {
    return {
      problem: `${show(cert.path)} has its certificates in the wrong order: put the certificate that matches the private key first`,
    }
  }
  if (position < 0)
    return { problem: `${show(key.path)} is not the private key of the certificate in ${show(cert.path)}` }
  try {
    createSecureContext({ cert: pemOf('CERTIFICATE', cert.pem), key: pemOf('PRIVATE KEY', key.pem) })
    return certificates
  } catch (error) {
    const reason = error instanceof Error && 'reason' in error ? String(error.reason) : 'unknown reason'
    return { problem: `${show(cert.path)} is rejected by OpenSSL: ${reason}` }
  }
}

/** A warning if no certificate in the file is valid now. CA bundles often keep some expired certificates. */
export function validityWarning(
  certificates: readonly X509Certificate[],
  path: string,
  now: number,
): string | undefined {
  const [first] = certificates
  const isValid = ({ validFrom, validTo }: X509Certificate) =>
    Date.parse(validFrom) <= now && now <= Date.parse(validTo)
  if (first === undefined || certificates.some(isValid)) return undefined
  const isNotYetValid = Date.parse(first.validFrom) > now
  const day = new Date(isNotYetValid ? first.validFrom : first.validTo).toISOString()
  const subject = first.subject.replaceAll('\n', ', ')
  return `the certificate of ${show(subject)} in ${show(path)} ${isNotYetValid ? 'is not valid before' : 'expired on'} ${day}`
}

/**
 * Patterns for two certificate extensions in hexadecimal DER, because Node exposes neither. The capture group is the
 * first byte of the key usage bits.
 */
const basicConstraints = '0603551d13'
const keyUsage = /0603551d0f(?:0101..)?04..03....(..)/
const keyCertSign = 0x04

/**
 * Warns about a trusted CA certificate without basic constraints. OpenSSL lets it issue certificates on its key usage
 * alone, but RFC 5280 also requires basic constraints, so other clients may refuse them.
 */
export function issuerWarning(trusted: readonly X509Certificate[], path: string): string | undefined {
  const issuer = trusted.find(({ ca, raw }) => {
    if (ca) return false
    const der = raw.toString('hex')
    const usage = Number.parseInt(keyUsage.exec(der)?.[1] ?? '0', 16)
    return (usage & keyCertSign) !== 0 && !der.includes(basicConstraints)
  })
  if (issuer === undefined) return undefined
  // A certificate that has only alternative names has no subject.
  const subject = ((issuer.subject as string | undefined) ?? '').replaceAll('\n', ', ')
  return (
    `the certificate of ${show(subject)} in ${show(path)} has no basic constraints, so Java and Go clients may refuse ` +
    'the certificates that it signed, although the exporter accepts them: reissue it with CA:TRUE'
  )
}
