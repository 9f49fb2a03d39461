/** `node:dns` in the world: it knows the story's hosts. */
import { after } from '../clock.ts'
import { addressOf } from './net.ts'

type Callback = (error: Error | null, found?: readonly { readonly address: string }[]) => void

function lookup(host: string, _options: unknown, done: Callback): void {
  const address = addressOf(host)
  after(0, () => (address === undefined ? done(new Error(`ENOTFOUND ${host}`)) : done(null, [{ address }])), true)
}

export default { lookup }
