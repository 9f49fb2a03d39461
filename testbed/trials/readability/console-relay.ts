/** Runs inside a node's network namespace as `console-relay.ts SOCKET PORT`, and connects a Unix socket to a local port. */
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'

const [path = '', port = ''] = process.argv.slice(2)
createServer((client) => pipeline(client, connect(Number(port), '127.0.0.1'), client, () => undefined)).listen(path)
