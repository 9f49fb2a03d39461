/**
 * Recognizes the formats that users supply in place of PEM (key stores, DER, PKCS#7, Base64), and suggests the command
 * that converts each.
 */
import { pemBlocks } from '../../model/helpers/pem.ts'
import { shellWord } from '../../model/text/shell.ts'

/**
 * Builds the end of the error message for a file without the expected PEM block. The text says what the file contains
 * and how to convert it.
 */
export function contentHint(text: string, path: string): string {
  const labels = pemBlocks(text).map(({ label }) => label)
  if (labels.includes('PKCS7'))
    return `, but PKCS#7: openssl pkcs7 -print_certs -in ${shellWord(path)} -out ${shellWord(`${path}.pem`)}`
  if (labels.some((label) => label.endsWith('CERTIFICATE REQUEST')))
    return ', but a certificate signing request: get the signed certificate from your CA'
  if (labels.length > 0) return `, but ${labels[0]?.endsWith('KEY') ? 'a key' : 'a certificate'}`
  if (text.trimStart().startsWith('LS0tLS1CRUdJTi')) {
    return `, but Base64-encoded PEM: base64 -d ${shellWord(path)} > ${shellWord(`${path}.pem`)}`
  }
  return text.includes('-----BEGIN ') ? ': the file is truncated' : ''
}

/** Identifies a binary certificate or key file, and suggests the command that converts it to PEM. */
export function binaryFormatHint(bytes: Uint8Array, path: string): string | undefined {
  const [from, to] = [shellWord(path), shellWord(`${path}.pem`)]
  if (isJavaKeyStore(bytes)) {
    const pkcs12 = shellWord(`${path}.p12`)
    return `a Java key store: keytool -importkeystore -srckeystore ${from} -destkeystore ${pkcs12} -deststoretype pkcs12, then openssl pkcs12 -in ${pkcs12} -nodes -out ${to}`
  }
  const first = firstElementOf(bytes)
  if (first === undefined) return undefined
  if (isPkcs12(bytes)) {
    return `a PKCS#12 key store: openssl pkcs12 -in ${from} -nodes -out ${to} (add -legacy for an old key store)`
  }
  if (first === '06092a864886f70d010702') return `PKCS#7: openssl pkcs7 -inform der -print_certs -in ${from} -out ${to}`
  // A private key starts with its version (INTEGER, tag 02). A certificate starts with another SEQUENCE.
  const tool = first.startsWith('02') ? 'pkey' : 'x509'
  return `a ${tool === 'pkey' ? 'private key' : 'certificate'} in DER form: openssl ${tool} -inform der -in ${from} -out ${to}`
}

/** Recognizes a JKS file that was Base64-encoded or copied as text, by what became of its magic number. */
export function mangledStoreHint(bytes: Uint8Array, path: string): string | undefined {
  const start = Buffer.from(bytes.subarray(0, 20)).toString()
  if (start.startsWith('/u3+7Q'))
    return `a Base64-encoded Java key store: base64 -d ${shellWord(path)} > ${shellWord(`${path}.decoded`)}`
  return start.startsWith(`${'\ufffd'.repeat(4)}\0\0\0`)
    ? 'a Java key store that was damaged by copying it as text, as Maven filtering or a template does: copy the original again'
    : undefined
}

/** JKS or JCEKS. */
export function isJavaKeyStore(bytes: Uint8Array): boolean {
  return ['feedfeed', 'cececece'].includes(Buffer.from(bytes.subarray(0, 4)).toString('hex'))
}

/** PKCS#12 starts with its version, the INTEGER 3. */
export function isPkcs12(bytes: Uint8Array): boolean {
  return firstElementOf(bytes)?.startsWith('020103') === true
}

/** DER starts with a SEQUENCE tag (0x30) and a length. The start of its first element, in hex, identifies the format. */
function firstElementOf(bytes: Uint8Array): string | undefined {
  if (bytes[0] !== 0x30) return undefined
  const lengthByte = bytes[1] ?? 0
  return Buffer.from(bytes.subarray(lengthByte < 0x80 ? 2 : 2 + (lengthByte & 0x7f))).toString('hex', 0, 11)
}
