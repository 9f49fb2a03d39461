/** Finds the links into the manual that the product prints, and checks the targets of links. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'

export const root = resolve(import.meta.dirname, '../../..')

/** The page without its code blocks, in which brackets and `#` are not Markdown. */
export const textOf = (page: string): string =>
  readFileSync(join(root, page), 'utf8').replaceAll(/^```[^]*?^```$/gm, '')

/** The anchor that GitHub derives from a heading. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(' ', '-')

const anchorsOf = (page: string): string[] =>
  [...textOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) => anchorOf(heading))

/** `link` is a path from the repository's root, with an optional anchor. */
export function isDead(link: string): boolean {
  const [path = '', anchor] = link.split('#')
  return !existsSync(join(root, path)) || (anchor !== undefined && !anchorsOf(path).includes(anchor))
}

/** The links in the help, messages, rules, dashboards, chart and unit files. */
export function printedLinks(): string[] {
  const links = ['src', 'deploy', 'alerts', 'dashboards']
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile() && !entry.parentPath.includes('node_modules'))
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8').replaceAll(/^\s*(\/\/|\/?\*).*/gm, ''))
    .flatMap((text) => text.match(/(docs\/[\w/-]+|SECURITY)\.md(#[\w-]+)?/g) ?? [])
  return [...new Set(links)]
}
