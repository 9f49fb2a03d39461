/** Commands and advice that harm some clusters appear only with their check. */
import { readdirSync, readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

const filesIn = (directory: string, pattern: RegExp) =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .map((name) => ({ name, text: readFileSync(`${directory}/${name}`, 'utf8') }))

const manual = [...filesIn('docs', /\.md$/), ...filesIn('deploy/helm', /NOTES\.txt$|\.tpl$/)]

it('checks allow.everyone.if.no.acl.found before the first ACL command of a page', () => {
  const pages = manual.filter(({ text }) => text.includes('--allow-principal'))
  expect(pages).not.toEqual([])
  for (const { name, text } of pages)
    expect(text.split('--allow-principal')[0], name).toContain('allow.everyone.if.no.acl.found')
})

it('advises an ACL only with the caution', () => {
  const advisesAcl = /\bgrant (the exporter|it the ACL|th(is|ese) ACL)|--allow-principal|principal with ACLs/i
  const lines = filesIn('src', /\.ts$/).flatMap(({ text }) => text.split('\n').filter((line) => advisesAcl.test(line)))
  expect(lines).not.toEqual([])
  expect(lines.filter((line) => !line.includes('${aclCaution}'))).toEqual([])
})

it("never gives a drain's dry run as a command, because other webhooks take it for an eviction", () => {
  expect(manual.filter(({ text }) => /^\s*kubectl drain .*--dry-run/m.test(text)).map(({ name }) => name)).toEqual([])
})
