import { expect, it } from 'vitest'
import { errorCodes } from '../../../../src/collect/kafka/api.ts'
import type { NewTopic } from '../../../../src/collect/kafka/create-topic.ts'
import { canaryTopicConfigs } from '../../../../src/model/facts/canary-topic.ts'
import { createWithFallbacks } from '../../../../src/collect/sources/canary/creation.ts'

const { invalidConfig, invalidReplicaAssignment, invalidReplicationFactor, policyViolation } = errorCodes
const wanted: NewTopic = {
  partitions: 1,
  replicationFactor: 3,
  assignments: [[1, 2, 3]],
  configs: canaryTopicConfigs(3),
}
const sets = (name: string) => (topic: NewTopic) => name in topic.configs
const assigns = ({ assignments }: NewTopic) => assignments !== undefined

async function create(isRefused: (topic: NewTopic) => boolean, errorCode: number, message: string) {
  let requests = 0
  const outcome = await createWithFallbacks(wanted, (topic) => {
    requests += 1
    return Promise.resolve({ ok: true, value: { errorCode: isRefused(topic) ? errorCode : 0, message } })
  })
  return { ...outcome, requests }
}

it.each([
  ['a named config', sets('segment.ms'), policyViolation, "'segment.ms' is too low", 'segment.ms'],
  ['an unnamed config', sets('segment.ms'), invalidConfig, '', 'min.insync.replicas,segment.ms'],
  [
    'all but some configs',
    sets('segment.ms'),
    invalidConfig,
    'Allowed: retention.ms, cleanup.policy',
    'min.insync.replicas,segment.ms',
  ],
  ['the assignment', assigns, invalidReplicaAssignment, '', 'replica assignment'],
  [
    'a missing replication factor',
    assigns,
    policyViolation,
    'Topic replication factor must be 3',
    'replica assignment',
  ],
  [
    'the assignment, without saying so',
    assigns,
    policyViolation,
    '',
    'min.insync.replicas,segment.ms,replica assignment',
  ],
  [
    'three replicas',
    (topic: NewTopic) => topic.replicationFactor === 3,
    invalidReplicationFactor,
    '',
    'min.insync.replicas,replica assignment,replication factor',
  ],
])('creates the topic on a service that refuses %s', async (_, isRefused, code, message, omitted) => {
  expect(await create(isRefused, code, message)).toMatchObject({
    reply: { value: { errorCode: 0 } },
    omitted: omitted.split(','),
  })
})

it.each([
  ['an ACL is missing', errorCodes.topicAuthorizationFailed, '', 1],
  ['a broker is missing', invalidReplicaAssignment, 'includes broker 3, but no such broker is registered.', 1],
  ['a policy refuses everything', policyViolation, '', 6],
])('stops if %s', async (_, errorCode, message, requests) => {
  expect(await create(() => true, errorCode, message)).toMatchObject({ reply: { value: { errorCode } }, requests })
})
