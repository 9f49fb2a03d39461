/** Finds an AWS_PROFILE that no file defines. The AWS CLI fails then, but the SDK silently takes another identity. */
import { homedir } from 'node:os'
import { show } from '../values/invalid.ts'
import { maxFileBytes, readSmallFile } from '../input/read-file.ts'

export function unknownProfileWarning(env: NodeJS.ProcessEnv): string | undefined {
  const variable = (name: string): string | undefined => (env[name] === '' ? undefined : env[name])
  const profile = variable('AWS_PROFILE')
  if (profile === undefined) return undefined
  const config = variable('AWS_CONFIG_FILE') ?? '~/.aws/config'
  const credentials = variable('AWS_SHARED_CREDENTIALS_FILE') ?? '~/.aws/credentials'
  const home = variable('HOME')
  const [configSections, inCredentials] = [sectionsOf(config, home), sectionsOf(credentials, home)]
  if (configSections === undefined || inCredentials === undefined) return undefined
  const inConfig = configSections.map((section) =>
    section === 'default' ? section : /^profile\s+(["']?)(.+)\1$/.exec(section)?.[2],
  )
  if ([...inConfig, ...inCredentials].includes(profile)) return undefined
  return (
    `AWS_PROFILE ${show(profile)} was not found in ${show(config)} or ${show(credentials)}, so the exporter uses any ` +
    'other AWS credentials, such as the role of its container: correct or unset the variable'
  )
}

/**
 * The section names of an AWS config or credentials file, or undefined if the file is too large. The file is read
 * directly, because it is not part of the exporter's configuration, and rotated keys need no reload.
 */
function sectionsOf(path: string, home: string | undefined): readonly string[] | undefined {
  try {
    const file = path.replace(/^~(?=\/)/, () => home ?? homedir())
    const bytes = Buffer.from(readSmallFile(file))
    if (bytes.length > maxFileBytes) return undefined
    return [...bytes.toString().matchAll(/^[ \t\ufeff]*\[([^\]\n]+)\]/gm)].map(([, name = '']) => name)
  } catch {
    return []
  }
}
