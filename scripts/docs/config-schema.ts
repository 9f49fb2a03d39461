/**
 * Generates the JSON Schema of the configuration file from the table of options. The schema must accept all that the
 * exporter accepts, so it checks only keys, types and words. Helm evaluates the patterns in Go and editors in
 * JavaScript, so they use no flags.
 */
import { extensionPrefix } from '../../src/config/input/config-file.ts'
import type { LimitKey } from '../../src/config/values/group-limits.ts'
import type { TopicLimitKey } from '../../src/config/values/topic-limits.ts'
import { OPTION_NAMES, optionNamed, type OptionName } from '../../src/config/options.ts'
import { switchWords, type Shape } from '../../src/config/values/values.ts'
import { clusterNamePattern } from '../../src/model/settings/fleet.ts'

type Schema = Readonly<Record<string, unknown>> & { readonly type?: readonly string[] }
/**
 * The program for which the schema is generated. They differ on null: in Helm's values it removes a key, while the
 * exporter refuses an option without a value.
 */
type Reader = 'exporter' | 'helm'

export const fileOptions = OPTION_NAMES.filter((name) => !optionNamed(name).notInFile)

const text = { type: ['string'] }
const list = { type: ['string', 'array'], items: text }
/**
 * Allows space around a pattern. The exporter trims all Unicode spaces, which Go's `\s` does not match, so this allows
 * anything but visible ASCII.
 */
const trimmed = (pattern: string): string => `^[^!-~]*(${pattern})[^!-~]*$`
const inAnyCase = (words: readonly string[]): string =>
  trimmed(words.join('|').replaceAll(/[a-z]/g, (letter) => `[${letter}${letter.toUpperCase()}]`))

/**
 * Accepts the usual values and their other spellings. The enum gives editors their suggestions, and Helm a readable
 * error.
 */
const oneOf = (usual: readonly unknown[], spellings: readonly string[]): Schema => ({
  anyOf: [{ enum: usual }, { pattern: inAnyCase(spellings) }],
})

function valueSchema(shape: Shape, reader: Reader): Schema {
  const schema =
    typeof shape === 'string'
      ? shapes[shape](reader)
      : { ...text, ...oneOf(shape.words, [...shape.words, ...shape.aliases]) }
  return reader === 'helm' ? { ...schema, type: [...(schema.type ?? []), 'null'] } : schema
}

const shapes: Readonly<Record<Extract<Shape, string>, (reader: Reader) => Schema>> = {
  any: () => ({ type: ['string', 'number', 'boolean', 'array', 'object'] }),
  text: () => text,
  text_or_number: () => ({ type: ['string', 'integer'] }),
  list: () => list,
  pairs: (reader) => ({ ...list, type: [...list.type, 'object'], additionalProperties: valueSchema('text', reader) }),
  waits: () => ({ ...list, type: [...list.type, 'object'] }),
  switch: () => ({
    type: ['boolean', 'string', 'integer'],
    minimum: 0,
    maximum: 1,
    ...oneOf([true, false], [...switchWords.on, ...switchWords.off]),
  }),
  duration: () => ({
    type: ['string', 'integer'],
    anyOf: [{ type: ['string', 'null'] }, { const: 0 }],
    pattern: trimmed('0|([0-9.]+(ms|s|m|h|d|w))+'),
  }),
  limits: () => entriesOf(limitShapes),
  topic_limits: () => entriesOf(topicLimitShapes),
}

function entriesOf(keys: Readonly<Record<string, Shape>>): Schema {
  const properties = Object.entries(keys).map(([key, shape]) => [key, valueSchema(shape, 'exporter')] as const)
  return {
    ...list,
    items: { type: ['object'], additionalProperties: false, properties: Object.fromEntries(properties) },
  }
}

export const limitShapes: Readonly<Record<LimitKey, Shape>> = {
  group: 'list',
  topic: 'list',
  'max-lag': 'duration',
  'max-records': 'text_or_number',
  wait: 'duration',
  severity: { words: ['critical', 'warning'], aliases: [] },
  labels: 'pairs',
  ignore: 'switch',
}

const topicLimitShapes: Readonly<Record<TopicLimitKey, Shape>> = {
  topic: 'list',
  'max-silence': 'duration',
  severity: limitShapes.severity,
  labels: 'pairs',
  ignore: 'switch',
}

const reference = (name: string): Schema => ({ $ref: `#/definitions/config.${name}` })

function optionSchema(name: OptionName, reader: Reader): Schema {
  const { type, help, default: byDefault } = optionNamed(name)
  return {
    description: help,
    ...(byDefault !== '' && { default: type.switch ? byDefault === 'true' : byDefault }),
    // Draft 7 ignores the siblings of a $ref.
    ...(typeof type.shape === 'string'
      ? { allOf: [reference(`value.${type.shape}`)] }
      : valueSchema(type.shape, reader)),
  }
}

/** A section is null if all its keys are commented out. */
const section = (properties: object): Schema => ({ type: ['object', 'null'], additionalProperties: false, properties })

function keysBelow(prefix: string, reader: Reader): readonly (readonly [string, Schema])[] {
  const keys = fileOptions.flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length).split('.', 1) : []))
  return [...new Set(keys)].map((key) => {
    const option = fileOptions.find((name) => name === prefix + key)
    return [
      key,
      option ? optionSchema(option, reader) : section(Object.fromEntries(keysBelow(`${prefix}${key}.`, reader))),
    ]
  })
}

/** The names of all `definitions` begin with `config.`, so that they can join those of the chart. */
export function configSchema(reader: Reader): {
  readonly root: Schema
  readonly definitions: Readonly<Record<string, Schema>>
} {
  const sections = keysBelow('', reader)
  const values = Object.keys(shapes).map((shape) => [`value.${shape}`, valueSchema(shape as Shape, reader)] as const)
  const properties = Object.fromEntries(sections.map(([key]) => [key, reference(key)]))
  const clusters = {
    description: 'The clusters to watch, by name. The other keys of the file are then their defaults.',
    type: ['object'],
    propertyNames: { pattern: clusterNamePattern.source },
    additionalProperties: { ...section(properties), type: ['object'] },
  }
  return {
    root: {
      ...section({ ...properties, clusters }),
      patternProperties: { [`^${extensionPrefix}`]: { description: 'Ignored. A place for YAML anchors.' } },
    },
    definitions: Object.fromEntries([...sections, ...values].map(([name, schema]) => [`config.${name}`, schema])),
  }
}
