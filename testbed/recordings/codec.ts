/**
 * Writes object graphs as JSON, and keeps the identity of objects from one value to the next: the store recognizes a
 * repeated fact and a shared layout by `===`. `v8.serialize` keeps identity only within one value, and an older Node
 * cannot read its output.
 *
 * A plain object stays an object. Everything else that JSON lacks is an array that begins with a tag. Objects are
 * numbered in the order in which their encoding ends, and `["#", N]` refers to an earlier one.
 */

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

const typedArrays = {
  Int8Array,
  Uint8Array,
  Int16Array,
  Uint16Array,
  Int32Array,
  Uint32Array,
  Float32Array,
  Float64Array,
}

/** For an object that a source took from the store's view: the keys that led to it there. */
export type Origins = WeakMap<object, readonly string[]>

export class Encoder {
  readonly #ids = new WeakMap<object, number>()
  readonly #origins: Origins
  #count = 0

  constructor(origins: Origins = new WeakMap()) {
    this.#origins = origins
  }

  has(value: object): boolean {
    return this.#ids.has(value)
  }

  encode(value: unknown): Json {
    if (value === undefined) return ['undefined']
    if (value === null || typeof value === 'boolean') return value
    if (typeof value === 'bigint') return ['bigint', `${value}`]
    if (typeof value === 'number' && !Number.isFinite(value)) return ['number', `${value}`]
    if (typeof value === 'number' || typeof value === 'string') return value
    if (typeof value !== 'object') throw new Error(`a ${typeof value} cannot be recorded`)
    const id = this.#ids.get(value)
    if (id !== undefined) return ['#', id]
    const content = this.#contentOf(value)
    this.#ids.set(value, this.#count++)
    const origin = this.#origins.get(value)
    return origin === undefined ? content : ['view', origin, content]
  }

  #contentOf(value: object): Json {
    const all = (items: Iterable<unknown>): Json[] => Array.from(items, (item) => this.encode(item))
    if (Array.isArray(value)) return ['[', ...all(value)]
    if (value instanceof Map) return ['Map', ...all([...value].flat())]
    if (value instanceof Set) return ['Set', ...all(value)]
    for (const [name, type] of Object.entries(typedArrays)) if (value instanceof type) return [name, ...all(value)]
    if (Object.getPrototypeOf(value) !== Object.prototype)
      throw new Error(`a ${value.constructor.name} cannot be recorded`)
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.encode(item)]))
  }
}

/** Gets the copy of an object that came from the store's view, and returns the object to use in its place. */
export type Borrow = (copy: object, origin: readonly string[]) => object

export class Decoder {
  readonly #objects: object[] = []
  readonly #borrow: Borrow

  constructor(borrow: Borrow = (copy) => copy) {
    this.#borrow = borrow
  }

  decode(json: Json): unknown {
    if (json === null || typeof json !== 'object') return json
    if (!isList(json)) {
      const object: Record<string, unknown> = {}
      for (const key in json) object[key] = this.decode(json[key] ?? null)
      return this.#numbered(object)
    }
    const [tag, first] = json
    if (tag === '#') return this.#objects[first as number]
    if (tag === 'undefined') return undefined
    if (tag === 'bigint') return BigInt(first as string)
    if (tag === 'number') return Number(first)
    if (tag === 'view') {
      const copy = this.decode(json[2] ?? null) as object
      this.#objects.pop()
      return this.#numbered(this.#borrow(copy, first as string[]))
    }
    const items = json.slice(1).map((item) => this.decode(item))
    if (tag === '[') return this.#numbered(items)
    if (tag === 'Set') return this.#numbered(new Set(items))
    if (tag === 'Map') return this.#numbered(new Map(pairsOf(items)))
    return this.#numbered(new typedArrays[tag as keyof typeof typedArrays](items as number[]))
  }

  #numbered(object: object): object {
    this.#objects.push(object)
    return object
  }
}

function isList(json: Json): json is readonly Json[] {
  return Array.isArray(json)
}

function pairsOf(items: readonly unknown[]): (readonly [unknown, unknown])[] {
  return Array.from({ length: items.length / 2 }, (_, index) => [items[2 * index], items[2 * index + 1]])
}
