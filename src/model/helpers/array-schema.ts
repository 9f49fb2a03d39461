/** Validates a long list from outside, such as the state file or a Lease, in bounded memory. */
import * as z from 'zod'

/**
 * Like `z.array`, but stops at the first invalid item. A zod error for each of a million items would exhaust the heap.
 */
export function arrayOf<Item>(item: z.ZodType<Item>): z.ZodType<Item[]> {
  return z.array(z.unknown()).transform((values, context) => {
    const items: Item[] = []
    for (const value of values) {
      const result = item.safeParse(value)
      if (!result.success) {
        const { path = [], message = '' } = result.error.issues[0] ?? {}
        context.addIssue({ code: 'custom', path: [items.length, ...path], message })
        return z.NEVER
      }
      items.push(result.data)
    }
    return items
  })
}
