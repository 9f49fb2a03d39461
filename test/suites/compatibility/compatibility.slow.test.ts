// Backward compatibility. The .txt lists in this folder contain everything that users can depend on, and only grow.
//
// - After adding a flag, metric or key: run `npm run regenerate -- api`, and commit unreleased.txt.
// - If an entry is reported missing: restore it. After a rename, the old name must keep working.
// - For a release: rename unreleased.txt after the release, add its checksum below, and create an empty unreleased.txt.
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { beforeAll, describe, expect, it } from 'vitest'
import { addCommand, entriesOf, listNames, missingFrom, promised, sorted, unreleased } from './list.ts'
import { surface } from './surface.ts'

/** What each release added, with the `sha256sum` of its list. Never change a row. */
const releases: Readonly<Record<string, string>> = {
  // Three builds were released as 0.1.0: the commits a03ee25, 7b0b74a and 3a07be0.
  '0.1.0-first.txt': '36f51ee5a1555eed81bc07e372d3cbf2dab35fadf3c8e3fde922d7d12cd23f8b',
  '0.1.0-second.txt': '857b2fdbcb8ab408dcd95287786f589f557adaa066c0e2603dfe95cd78c88029',
  '0.1.0-last.txt': '3ab563c8a37afd7cada5df82bdb848198c36839c1e93b93fe42123a315d3c383',
  // Also has what the builds of 1.0.0 added.
  '1.1.0.txt': '50546beffe66619fceb58687d5bb2b084d2135c1d351921fd13980fff36cf211',
  '1.2.0.txt': '12a3b464650e8e8ea4a18fddbdee4f0645fee2b342189b38d456c236d4cf2214',
  '1.3.0.txt': '3c2ad78d74419a44f207142bad9d1d9cb56ccc4e04f95d4650dd7edfc6c626f5',
  '1.4.0.txt': 'bb23175ba7f2a1ef48051ea2b3e02866a129307eda4dc79fa101fe68aa5d1dde',
  '1.5.0.txt': '342f3d03da109bf885a458413c8cc43d43f444a4b2341fa41fde59ca0c5b61c0',
  '1.6.0.txt': '664d528ab45de24d5413c048f1a579d20791334e0816cc32e70a0382a12b2f47',
  '1.7.0.txt': 'fa1cb3d664f7b808716866361f648c6d61e55bbc90d9952fd01d72e778eb98de',
  '1.8.0.txt': '2db9a19928b2981f324268520d8e1166c400b00b8ff6f3c3148ff6cbbd14c394',
}

describe('the product', () => {
  let today: ReadonlySet<string> = new Set()
  beforeAll(async () => {
    today = await surface(promised())
  })

  it.each(listNames())('has everything in %s', (list) => {
    expect(missingFrom(today, entriesOf(list)), 'Users depend on these: bring them back').toEqual([])
  })

  it('has no public API that is missing from the lists', () => {
    expect(missingFrom(promised(), today), `To promise these, run: ${addCommand}`).toEqual([])
  })
})

describe('the lists', () => {
  it('are one per release, plus unreleased.txt', () => {
    expect(sorted(listNames())).toEqual(sorted([...Object.keys(releases), unreleased]))
  })

  it.each(Object.entries(releases))('%s is as it was released', (list, checksum) => {
    const text = `${entriesOf(list).join('\n')}\n`
    expect(createHash('sha256').update(text).digest('hex'), 'The list of a release never changes').toBe(checksum)
  })

  it.each(listNames())('%s is sorted', (list) => {
    expect(entriesOf(list)).toEqual(sorted(entriesOf(list)))
  })

  it('have no additions under a released version', () => {
    const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string }
    const additions = `${version}.txt` in releases ? entriesOf(unreleased) : []
    expect(additions, `${version} is released: start the next version (contributing/recipes.md#a-release)`).toEqual([])
  })

  it('have each entry once', () => {
    expect(listNames().flatMap(entriesOf)).toHaveLength(promised().size)
  })
})
