/** Installs the control plane, kubectl and Helm from conda-forge into the user's cache. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { cacheRoot } from '../servers/distribution.ts'
import { isMissing, runOrThrow } from '../helpers/run.ts'

export type HelmVersion = 3 | 4

const INSTALL_DEADLINE_MS = 900_000
/** Helm 3 has a prefix of its own, because both versions are named `helm`. */
const prefixes = {
  kubernetes: {
    packages: ['kubernetes-server=1.34', 'kubernetes-node=1.34', 'kubernetes-client=1.34', 'kubernetes-helm=4', 'etcd'],
    programs: ['etcd', 'kube-apiserver', 'kube-proxy', 'kubectl', 'helm'],
  },
  helm3: { packages: ['kubernetes-helm=3'], programs: ['helm'] },
}

export function toolPath(program: string, prefix = 'kubernetes'): string {
  return join(cacheRoot(), prefix, 'bin', program)
}

export function helmPath(version: HelmVersion): string {
  return toolPath('helm', version === 3 ? 'helm3' : 'kubernetes')
}

export async function installTools(): Promise<void> {
  for (const [prefix, { packages, programs }] of Object.entries(prefixes)) {
    if (programs.every((program) => existsSync(toolPath(program, prefix)))) continue
    console.error(`installing ${packages.join(', ')} from conda-forge`)
    const flags = [
      '--yes',
      '--quiet',
      '--override-channels',
      '--channel=conda-forge',
      `--prefix=${join(cacheRoot(), prefix)}`,
    ]
    try {
      await runOrThrow('micromamba', ['create', ...flags, ...packages], INSTALL_DEADLINE_MS)
    } catch (error) {
      throw isMissing(error) ? new Error('micromamba must be on the PATH to install Kubernetes') : error
    }
  }
}
