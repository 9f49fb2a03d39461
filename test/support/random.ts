import { Prng } from '../../testbed/helpers/prng.ts'

/** A reproducible replacement for `Math.random`. */
export function seeded(seed: number): () => number {
  const prng = new Prng(seed)
  return () => prng.next()
}

export function randomBytes(random: () => number, length: number): Buffer {
  return Buffer.from(Array.from({ length }, () => Math.floor(random() * 256)))
}
