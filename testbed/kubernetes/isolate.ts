/**
 * `isolate.ts COMMAND...` installs Kubernetes, and runs the command in a network and mount namespace of its own. There,
 * pods and Services have their usual addresses and names, and no other machine or cluster can be reached. Neither can
 * Maven's repository, so `--kafka` before the command fetches Kafka first.
 */
import { spawn } from 'node:child_process'
import { defaultVersion, getDistribution } from '../servers/distribution.ts'
import { isolationScript } from './network.ts'
import { installTools } from './tools.ts'

const needsKafka = process.argv[2] === '--kafka'
const command = process.argv.slice(needsKafka ? 3 : 2)
if (command.length === 0 || process.platform !== 'linux' || process.getuid?.() !== 0) {
  console.error('usage, as root on Linux: isolate.ts [--kafka] COMMAND...')
  process.exit(2)
}
await installTools()
if (needsKafka) for (const mode of ['kraft', 'zookeeper'] as const) await getDistribution(defaultVersion(mode))

const isAmbient = (name: string): boolean => /^(KUBECONFIG$|KUBERNETES_|HELM_|(https?|all)_proxy$)/i.test(name)
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !isAmbient(name)))
const unshare = ['unshare', '--net', '--mount', 'sh', '-ec', `${isolationScript}\nexec "$@"`, 'sh']
const child = spawn('setpriv', ['--pdeathsig=TERM', ...unshare, ...command], { env, stdio: 'inherit' })
child.on('exit', (code) => process.exit(code ?? 1))
