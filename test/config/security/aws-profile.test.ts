import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { unknownProfileWarning } from '../../../src/config/security/aws-profile.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { maxFileBytes } from '../../../src/config/input/read-file.ts'

it('starts with a warning if no file defines AWS_PROFILE', () => {
  const home = mkdtempSync(join(tmpdir(), 'aws-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(join(home, '.aws'))
  writeFileSync(join(home, '.aws/config'), '[default]\n[profile a] # note\r\n[profile "b"]\n[bare]\n#[profile old]\n')
  writeFileSync(join(home, '.aws/credentials'), '[c]\n')
  const args = ['--kafka.server=127.0.0.1:1', '--tls.enabled', '--sasl.enabled', '--sasl.mechanism=awsiam']
  const warned = ['', 'default', 'a', 'b', 'c', 'bare', 'old', 'typo'].filter((profile) => {
    const loaded = loadConfig(args, { HOME: home, AWS_REGION: 'eu-west-1', AWS_PROFILE: profile })
    return loaded.ok && loaded.warnings.some((warning) => warning.includes('AWS_PROFILE'))
  })
  expect(warned).toEqual(['bare', 'old', 'typo'])
})

it('does not call a profile unknown if a file is too large to read', () => {
  const home = mkdtempSync(join(tmpdir(), 'aws-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const config = join(home, 'config')
  writeFileSync(config, `${'#'.repeat(2 * maxFileBytes)}\n[profile late]\n`)
  expect(unknownProfileWarning({ HOME: home, AWS_CONFIG_FILE: config, AWS_PROFILE: 'late' })).toBeUndefined()
})
