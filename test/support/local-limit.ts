/** Makes the exporter's new connections fail as they do when it has no file descriptor left. */
import net from 'node:net'
import { onTestFinished, vi } from 'vitest'

export const errorWithCode = (code: string): Error => Object.assign(new Error(`connect ${code}`), { code })

/** `codeFor` gives the error code for each address. Returns the function that lifts the limit. */
export function failToConnect(codeFor: (host: string) => string = () => 'EMFILE'): () => void {
  const connect = ({ host = '' }: net.TcpNetConnectOpts): net.Socket =>
    new net.Socket().destroy(errorWithCode(codeFor(host)))
  const spy = vi.spyOn(net, 'connect').mockImplementation(connect as typeof net.connect)
  const lift = (): void => spy.mockRestore()
  onTestFinished(lift)
  return lift
}
