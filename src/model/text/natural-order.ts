/** Sorts `kafka2` before `kafka10`, ignoring case. The first use of `localeCompare` would load 3 MiB of locale data. */

const sortKey = (text: string): string => text.toLowerCase().replace(/\d+/g, (digits) => digits.padStart(20, '0'))

export function naturalOrder(a: string, b: string): number {
  const [first, second] = [sortKey(a), sortKey(b)]
  return Number(first > second) - Number(first < second)
}
