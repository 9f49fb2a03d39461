// The worker thread of bcrypt.ts. This file is JavaScript because a worker thread in Node 20 cannot load TypeScript.
import { parentPort } from 'node:worker_threads'
import { compareSync } from 'bcryptjs'

parentPort?.on('message', ({ password, hash }) => parentPort?.postMessage(compareSync(password, hash)))
