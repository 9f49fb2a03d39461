// Appends the product's not yet listed public API to unreleased.txt. Never removes an entry.
import { addUnreleased, missingFrom, promised } from './list.ts'
import { surface } from './surface.ts'

const before = promised()
const added = missingFrom(before, await surface(before))
addUnreleased(added)
process.stdout.write(added.length === 0 ? 'Nothing to add.\n' : added.map((entry) => `+ ${entry}\n`).join(''))
