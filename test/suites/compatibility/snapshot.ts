// Run on a released commit: replaces released.txt with that commit's public API, and empties removed.txt.
import { readFileSync, writeFileSync } from 'node:fs'
import { released, releasedFile, removedFile } from './list.ts'
import { surface } from './surface.ts'

const entries = [...(await surface(released()))].sort()
writeFileSync(releasedFile, `${entries.join('\n')}\n`)
writeFileSync(removedFile, readFileSync(removedFile, 'utf8').replaceAll(/^[^#].*\n?/gm, ''))
