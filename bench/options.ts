/** Reads a bench's command line by a schema, so that each flag is declared once. */
import { parseArgs } from 'node:util'
import { z } from 'zod'

export const count = z.coerce.number().int().nonnegative()
export const positive = z.coerce.number().positive()

/**
 * Parses the command line. A field's default decides its syntax: a boolean is a switch, and a list is repeated or
 * separated by commas. Exits after `--help`, and with 2 on an invalid value.
 */
export function readOptions<Schema extends z.ZodObject>(help: string, schema: Schema): z.output<Schema> {
  const defaults = z.record(z.string(), z.unknown()).parse(schema.parse({}))
  const options: Record<string, { type: 'string' | 'boolean'; multiple?: boolean }> = { help: { type: 'boolean' } }
  for (const name of Object.keys(schema.shape)) {
    const type = typeof defaults[name] === 'boolean' ? 'boolean' : 'string'
    options[name] = { type, multiple: Array.isArray(defaults[name]) }
  }
  const given: Record<string, unknown> = parseArgs({ options }).values
  if (given['help'] === true) {
    console.log(help)
    process.exit()
  }
  for (const [name, value] of Object.entries(given)) if (Array.isArray(value)) given[name] = value.join().split(',')
  const parsed = schema.safeParse(given)
  if (parsed.success) return parsed.data
  console.error(z.prettifyError(parsed.error))
  process.exit(2)
}
