/** A program that the user has to install, or that cannot be downloaded. Every command reports it without a stack trace. */
import { inspect } from 'node:util'

export class MissingTool extends Error {
  [inspect.custom](): string {
    return this.message
  }
}

// Covers the commands that catch no errors. A monitor leaves the handling of all other errors as it is.
process.on('uncaughtExceptionMonitor', (error) => {
  if (!(error instanceof MissingTool)) return
  console.error(error.message)
  process.exit(1)
})
