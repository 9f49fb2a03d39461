/** Schemas and encodings for what is saved in the state file. */
import * as z from 'zod'

/** The latest time that is accepted, in Unix ms. A later time cannot be formatted, or gives durations that overflow. */
export const maxTime = Date.UTC(9999, 0)

export const savedTime = z.number().refine((time) => Math.abs(time) <= maxTime, 'is out of range')

export const amount = z.number().min(0)

/** A schema for each field of `T`, the optional ones included. */
export type Shape<T> = { readonly [Key in keyof T]-?: z.ZodType<T[Key]> }

/**
 * Like `z.object`, but a field of `T` without a schema is a type error. Parsing would drop such a field, and so change
 * the record at a restart.
 */
export const objectOf = <T>(shape: Shape<T>): z.ZodType<T> => z.object(shape) as z.ZodType<T>

/** The file has topic ids in base64url, as Kafka's tools print them. In memory an id is a string of its raw bytes. */
export function encodeTopicId(id: string | undefined): string | undefined {
  return id && Buffer.from(id, 'latin1').toString('base64url')
}

export function decodeTopicId(text: string | undefined): string | undefined {
  return text && Buffer.from(text, 'base64url').toString('latin1')
}
