/** What the checks of both images share. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { waitUntil } from '../helpers/wait.ts'

export interface ImageConfig {
  readonly Labels: Readonly<Record<string, string>>
  readonly Entrypoint: readonly [program: string, ...arguments: string[]]
  readonly Healthcheck: { readonly Test: readonly string[] }
  readonly ExposedPorts: Readonly<Record<string, unknown>>
  readonly Env: readonly string[]
  readonly User: string
  readonly WorkingDir: string
}

export const timeoutMs = 120_000

export async function buildah(...words: readonly string[]): Promise<string> {
  return (await promisify(execFile)('buildah', words, { timeout: timeoutMs })).stdout.trim()
}

export async function configOf(image: string): Promise<ImageConfig> {
  const inspected = JSON.parse(await buildah('inspect', '--type=image', image)) as { Docker: { config: ImageConfig } }
  return inspected.Docker.config
}

export async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  await waitUntil(what, isDone, timeoutMs, 500)
  passed(what)
}

export function passed(what: string): void {
  process.stdout.write(`ok: ${what}\n`)
}
