/** Finds the fields that a release has dropped while it read a record, and adds them again when it writes the record. */

type Fields = Readonly<Record<string, unknown>>

/**
 * The unknown fields of a value (`own`) and of its children (`within`), as plain JSON. `within` is by key for an
 * object, and by `identityOf` for the items of an array.
 */
export interface UnknownFields {
  readonly own?: Fields
  readonly within: readonly (readonly [string, UnknownFields])[]
}

export const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null

/** The fields that identify the items of a list. Positions cannot do that, because they can change. */
const identifying = 'id name kind topic partition group holder subject severity text at from lostAt takenAt'.split(' ')

export const identityOf = (item: unknown): string =>
  JSON.stringify(isObject(item) ? identifying.flatMap((key) => item[key] ?? []) : [])

const childrenOf = (value: Fields): (readonly [string, unknown])[] =>
  Array.isArray(value) ? value.map((item: unknown) => [identityOf(item), item]) : Object.entries(value)

/** The fields of `found` that `understood` lacks, at any depth. Undefined if there are none. */
export function unknownFields(found: unknown, understood: unknown): UnknownFields | undefined {
  if (!isObject(found) || !isObject(understood)) return undefined
  const known = new Map(childrenOf(understood))
  const children = childrenOf(found)
  const own = Array.isArray(found) ? [] : children.filter(([key]) => !known.has(key))
  const within = children.flatMap(([key, child]) => {
    const fields = unknownFields(child, known.get(key))
    return fields === undefined ? [] : [[key, fields] as const]
  })
  if (own.length > 0) return { own: Object.fromEntries(own), within }
  return within.length > 0 ? { within } : undefined
}

export function withUnknownFields(value: unknown, fields: UnknownFields | undefined): unknown {
  if (fields === undefined || !isObject(value)) return value
  const within = new Map(fields.within)
  const children = childrenOf(value).map(([key, child]) => [key, withUnknownFields(child, within.get(key))] as const)
  return Array.isArray(value) ? children.map(([, item]) => item) : { ...fields.own, ...Object.fromEntries(children) }
}
