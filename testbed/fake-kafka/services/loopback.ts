/** Preloaded into an exporter that watches a mock: every host name is 127.0.0.1, and no name server is asked. */
import dns from 'node:dns'

type Callback = (error: null, found: string | dns.LookupAddress[], family?: number) => void

const address = '127.0.0.1'

function lookup(_host: string, ...rest: [dns.LookupOptions, Callback] | [Callback]): void {
  const [options, callback] = rest.length === 2 ? rest : [{ all: false }, rest[0]]
  process.nextTick(callback, null, options.all === true ? [{ address, family: 4 }] : address, 4)
}

Object.assign(dns, { lookup })
