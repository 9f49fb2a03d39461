import { expect, it } from 'vitest'
import { isSameExceptCredentials } from '../../../src/config/comparison.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { checkOutput } from '../../../src/config/redacted.ts'
import { ClusterAccess, settingsOf } from '../../../src/server/create-sources.ts'
import { load, valid, type Beside } from './support.ts'

const scram = 'security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\n'
const login = (user: string, password = `secret-of-${user}`): string =>
  `${scram}sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";\n`
const kerberos = (principal: string): string =>
  `security.protocol=SASL_PLAINTEXT\nsasl.kerberos.principal=${principal}\nsasl.kerberos.keytab=k\n`

const withFile = (text: string, { argv = [], env = {}, files }: Beside = {}, ofBrokers = login('broker')) =>
  load(ofBrokers, {
    argv: ['--controller-command-config=k.properties', ...argv],
    env,
    files: { 'k.properties': text, ...files },
  })

it.each(['', 'security.protocol=PLAINTEXT'])('%j means plain, whatever the brokers use', (text) => {
  const { config, warnings } = valid(withFile(text, { argv: ['--tls.enabled', '--sasl.enabled'] }))
  expect(warnings).toEqual([])
  expect(config.kafka.sasl).toMatchObject({ username: 'broker' })
  expect(new ClusterAccess(config, () => undefined).controllers.options).toMatchObject({
    tls: undefined,
    authenticator: undefined,
  })
})

it("without the file, the controllers get the brokers' settings", () => {
  const access = new ClusterAccess(valid(load(login('broker'))).config, () => undefined)
  expect(access.controllers).toBe(access.brokers)
})

it("credentials that the file lacks are never taken from the brokers' settings", () => {
  const env = { SASL_USER_PASSWORD: 'p', KAFKA_OPTS: '-Djava.security.auth.login.config=jaas' }
  const jaas =
    'KafkaClient { org.apache.kafka.common.security.scram.ScramLoginModule required username="u" password="p"; };'
  expect(withFile(scram, { argv: ['--sasl.username=u', '--sasl.password=p'], env, files: { jaas } })).toMatchObject({
    ok: false,
    message: expect.stringContaining('--controller-command-config: correct the file itself') as string,
  })
})

it('--config.check prints no password of the file', () => {
  const printed = checkOutput(valid(withFile(login('voter'))))
  expect(printed).toContain('username: voter')
  expect(printed).not.toContain('secret-of')
})

it('the file can name the controllers, but not the brokers', () => {
  const text = 'bootstrap.controllers=c:1\nbootstrap.servers=x:1'
  expect(valid(withFile(text)).config.kafka).toMatchObject({ controllers: [{ host: 'c' }], servers: [{ host: 'b' }] })
  expect(valid(withFile(text, { argv: ['--kafka.controller=d'] })).config.kafka.controllers).toMatchObject([
    { host: 'd' },
  ])
})

it("the controllers may have their listener's name, but must be addresses", () => {
  const { controllers } = valid(withFile('bootstrap.controllers=CONTROLLER://c:1, d:2')).config.kafka
  expect(controllers).toMatchObject([
    { host: 'c', port: 1 },
    { host: 'd', port: 2 },
  ])
  expect(() => valid(withFile('bootstrap.controllers=CONTROLLER://c:x'))).toThrow(/is not an address/)
})

it('certificates are read if only the controllers use TLS', () => {
  expect(valid(withFile('security.protocol=SSL', {}, '')).config.sources.certificates).toBe(true)
})

it('a second Kerberos login is refused', () => {
  expect(withFile(kerberos('a'), {}, kerberos('a')).ok).toBe(true)
  expect(withFile(kerberos('b'), {}, kerberos('a'))).toMatchObject({
    message: expect.stringMatching(/^--controller-command-config: the Kerberos principal differs/) as string,
  })
})

it('in a fleet, the file belongs to one cluster', () => {
  const fleet = (yaml: string) =>
    loadConfig(['--config.file=f.yml'], {}, (path) => Buffer.from(path === 'f.yml' ? yaml : login('voter')))
  const entries =
    'clusters:\n  a: { kafka: { server: a }, controller-command-config: k }\n  b: { kafka: { server: b } }\n'
  const users = [...(valid(fleet(entries)).clusters?.values() ?? [])].map(({ kafka }) => [
    kafka.sasl,
    kafka.controllerSecurity?.sasl,
  ])
  expect(users).toMatchObject([
    [undefined, { username: 'voter' }],
    [undefined, undefined],
  ])
  expect(fleet(`controller-command-config: k\n${entries}`)).toMatchObject({
    message: expect.stringContaining('belongs to one cluster') as string,
  })
})

it('a new password is renewed in place, and a new protocol restarts only the sources that connect to controllers', () => {
  const [before, renewed, plain] = [login('voter'), login('voter', 'new'), ''].map(
    (text) => valid(withFile(text)).config,
  )
  if (before === undefined || renewed === undefined || plain === undefined) throw new Error('no configuration')
  const restarted = (after: typeof before) =>
    (['liveness', 'quorum', 'certificates'] as const).filter(
      (name) => !isSameExceptCredentials(settingsOf(name, before), settingsOf(name, after)),
    )
  expect([restarted(renewed), restarted(plain)]).toEqual([[], ['quorum', 'certificates']])
  const access = new ClusterAccess(before, () => undefined)
  access.update(renewed)
  expect([access.brokers.renewals, access.controllers.renewals]).toEqual([0, 1])
})
