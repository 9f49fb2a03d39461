/**
 * Decrypts RC2 in CBC mode (RFC 2268). Older versions of keytool, and OpenSSL before 3.0, encrypt the certificates of
 * a PKCS#12 file with it, and Node's OpenSSL no longer has it. It is never used for a connection.
 */

const blockBytes = 8

/** PITABLE of the RFC. */
const permutation = Buffer.from(
  [
    'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2',
    '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82',
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626',
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7',
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec',
    'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731',
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9',
    '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  ].join(''),
  'hex',
)

/** How far each of the four words of a block is rotated. */
const rotations = [1, 2, 3, 5] as const

/** The 64 words of the key schedule. PKCS#12 uses every bit of the key, so its effective length is its length. */
function expand(key: Buffer): Uint16Array {
  const bytes = Buffer.alloc(128)
  const at = (index: number): number => bytes.readUInt8(index)
  const permuted = (value: number): number => permutation.readUInt8(value & 0xff)
  key.copy(bytes)
  for (let i = key.length; i < 128; i++) bytes[i] = permuted(at(i - 1) + at(i - key.length))
  bytes[128 - key.length] = permuted(at(128 - key.length))
  for (let i = 127 - key.length; i >= 0; i--) bytes[i] = permuted(at(i + 1) ^ at(i + key.length))
  return Uint16Array.from({ length: 64 }, (_, i) => bytes.readUInt16LE(2 * i))
}

function decryptBlock(words: Uint16Array, schedule: Uint16Array): void {
  const word = (index: number): number => words[index & 3] ?? 0
  for (let round = 15; round >= 0; round--) {
    for (let i = 3; i >= 0; i--) {
      const bits = rotations[i] ?? 0
      const rotated = (word(i) >>> bits) | (word(i) << (16 - bits))
      words[i] = rotated - (schedule[4 * round + i] ?? 0) - (word(i - 1) & word(i - 2)) - (~word(i - 1) & word(i - 3))
    }
    const followsMashing = round === 11 || round === 5
    if (followsMashing) for (let i = 3; i >= 0; i--) words[i] = word(i) - (schedule[word(i - 1) & 63] ?? 0)
  }
}

/** Removes the padding, and throws if it is wrong, as Node's ciphers do. */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  const schedule = expand(key)
  const chained = Buffer.concat([iv, encrypted])
  const plain = Buffer.alloc(encrypted.length)
  const words = new Uint16Array(4)
  for (let at = 0; at < encrypted.length; at += blockBytes) {
    for (let i = 0; i < 4; i++) words[i] = encrypted.readUInt16LE(at + 2 * i)
    decryptBlock(words, schedule)
    words.forEach((word, i) => plain.writeUInt16LE(word ^ chained.readUInt16LE(at + 2 * i), at + 2 * i))
  }
  const padding = plain.at(-1) ?? 0
  if (padding < 1 || padding > blockBytes || plain.subarray(-padding).some((byte) => byte !== padding))
    throw new Error('bad padding')
  return plain.subarray(0, -padding)
}
