/** Builds the generated parts of the manual's pages. */

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

/** Replaces the paragraph or table after each comment `<!-- generated: NAME -->`. The page must have exactly these parts. */
export function withParts(page: string, parts: Readonly<Record<string, string>>): string {
  const part = /(?<=<!-- generated: (\w+) -->\n\n)(?:.+\n)+/g
  const found = [...page.matchAll(part)].map(([, name]) => name).join(', ')
  const expected = Object.keys(parts).join(', ')
  if (found !== expected) throw new Error(`the page has the generated parts [${found}], but needs [${expected}]`)
  return page.replaceAll(part, (_, name: string) => `${parts[name] ?? ''}\n`)
}
