/** The generated parts of the manual's pages. A test fails while its part is stale, and `npm run docs` rewrites it. */
import { readFileSync } from 'node:fs'
import { expect } from 'vitest'

export const pathOfPage = (page: string): string => new URL(`../../../docs/${page}`, import.meta.url).pathname

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** Each part is the paragraph or table after the comment `<!-- generated: NAME -->`. */
export async function expectParts(
  page: string,
  parts: Readonly<Record<string, string>>,
  text = readFileSync(pathOfPage(page), 'utf8'),
): Promise<void> {
  const part = /(?<=<!-- generated: (\w+) -->\n\n)(?:.+\n)+/g
  expect([...text.matchAll(part)].map(([, name]) => name)).toEqual(Object.keys(parts))
  const current = text.replaceAll(part, (_, name: string) => `${parts[name] ?? ''}\n`)
  await expect(current, 'run `npm run docs`').toMatchFileSnapshot(pathOfPage(page))
}
