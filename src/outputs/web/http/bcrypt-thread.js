// The worker thread of bcrypt.ts. This file is JavaScript so that it has the same name in src/ and in dist/.
import { parentPort } from 'node:worker_threads'
import { compareSync } from 'bcryptjs'

parentPort?.on('message', ({ password, hash }) => parentPort?.postMessage(compareSync(password, hash)))
