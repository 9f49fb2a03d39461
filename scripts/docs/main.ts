/** `npm run docs`: rewrites the generated rule files, schemas and pages that are stale, and prints their paths. */
import { writeFileSync } from 'node:fs'
import { currentText, fileOf, outputs } from './outputs.ts'

for (const [path, generate] of Object.entries(outputs)) {
  try {
    const current = currentText(path)
    const text = generate(current)
    if (text === current) continue
    writeFileSync(fileOf(path), text)
    console.log(path)
  } catch (error) {
    console.error(`${path}: ${error instanceof Error ? error.message : String(error)}`)
    process.exitCode = 1
  }
}
