/**
 * Runs a checkout's dist/ as the image would: at the Dockerfile's paths, as its user, on a read-only root, with the pod's
 * address, host name and volumes. Node and its libraries are this machine's, and resource limits do not apply.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Api } from './api.ts'
import { addNamespace, GATEWAY } from './network.ts'
import type { Pod } from './objects.ts'
import type { Image } from './pod-worker.ts'
import { probed } from './probes.ts'
import { startChild } from './processes.ts'
import { expand, PodInputs } from './volumes.ts'

const NODE = '/nodejs/bin/node'
const ENTRYPOINT = [NODE, '/app/dist/main.js']
/** How often the volumes are updated. A real kubelet takes a minute or two. */
const SYNC_VOLUMES_EVERY_MS = 10_000
/**
 * The script that enters the container. The mounts exist only in its mount namespace. Changing the user clears the
 * parent-death signal, so the script sets it again.
 */
const enter = `echo "$HOSTNAME" >/proc/sys/kernel/hostname
mount --all --fstab fstab
exec unshare --root=root --wd=/app setpriv --reuid=65532 --regid=65532 --clear-groups --pdeathsig=KILL "$@"`

type Mount = readonly [source: string, target: string, mode: 'ro' | 'rw']

export function exporterImage(api: Api, checkout: string, directory: string): Image {
  // A copy, so that a build does not change a running test.
  const app = join(mkdtempSync(join(directory, 'image-')), 'app')
  for (const path of ['dist', 'package.json', 'docs/runbooks.md'])
    cpSync(join(checkout, path), join(app, path), { recursive: true })
  return {
    connect: addNamespace,
    async start(pod, ip, log) {
      const [container] = pod.spec.containers
      const inputs = new PodInputs(api, pod, ip, join(directory, 'volumes'))
      await inputs.syncVolumes()
      const env = { NODE_ENV: 'production', ...(await inputs.environment()) }
      const home = join(directory, 'pods', pod.metadata.uid)
      const volumes = (container.volumeMounts ?? []).map(({ name, mountPath, readOnly }): Mount => [
        inputs.pathOf(name),
        mountPath,
        readOnly === true ? 'ro' : 'rw',
      ])
      prepareRoot(home, pod, ip, [[app, '/app', 'ro'], ...volumes])
      const inPod = ['nsenter', `--net=/run/netns/${ip}`, 'unshare', '--mount', '--uts', 'sh', '-ec', enter, 'sh']
      const exec = (command: readonly string[]) => startChild([...inPod, ...command], log, home, env)
      const child = exec(
        [...(container.command ?? ENTRYPOINT), ...(container.args ?? [])].map((arg) => expand(arg, env)),
      )
      // As with a kubelet, a volume keeps its files if their source is gone.
      const timer = setInterval(() => void inputs.syncVolumes().catch(() => undefined), SYNC_VOLUMES_EVERY_MS)
      void child.exited.then(() => clearInterval(timer))
      return probed(child, container, ip, exec)
    },
  }
}

/**
 * Prepares the container's root directory. Its files belong to root, so the container's user can write only to its
 * volumes.
 */
function prepareRoot(home: string, { metadata }: Pod, ip: string, mounts: readonly Mount[]): void {
  const inRoot = (path: string): string => join(home, 'root', path)
  const files = {
    '/etc/hosts': `127.0.0.1 localhost\n${ip} ${metadata.name}\n`,
    '/etc/resolv.conf': `search ${metadata.namespace}.svc.cluster.local svc.cluster.local cluster.local\nnameserver ${GATEWAY}\noptions ndots:5\n`,
    '/etc/passwd': 'nonroot:x:65532:65532::/home/nonroot:/sbin/nologin\n',
    '/dev/null': '',
    [NODE]: '',
  }
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(inRoot(path)), { recursive: true })
    writeFileSync(inRoot(path), text)
  }
  const system = ['/usr', '/lib', '/lib64', '/proc'].filter((path) => existsSync(path))
  const directories = [...system.map((path): Mount => [path, path, 'ro']), ...mounts]
  for (const [, target] of directories) mkdirSync(inRoot(target), { recursive: true })
  const all: readonly Mount[] = [...directories, [process.execPath, NODE, 'ro'], ['/dev/null', '/dev/null', 'rw']]
  const escaped = (path: string): string => path.replaceAll(' ', '\\040')
  const lines = all.map(([source, target, mode]) => `${escaped(source)} ${escaped(inRoot(target))} none bind,${mode}\n`)
  writeFileSync(join(home, 'fstab'), lines.join(''))
}
