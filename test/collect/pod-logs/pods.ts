import { startedAt } from '../../../testbed/scenes/state.ts'

export const ago = (seconds: number): string => new Date(startedAt.wall - seconds * 1_000).toISOString()

export function podObject(name: string, container: object = {}, status: object = {}, metadata: object = {}): object {
  const containers = [
    { name: 'istio-proxy', ports: [{ containerPort: 9092 }] },
    { name: 'kafka', resources: { limits: { memory: '2Gi' } } },
  ]
  return {
    metadata: { namespace: 'shop', name, uid: name, creationTimestamp: ago(30), ...metadata },
    spec: { subdomain: 'brokers', containers },
    status: {
      containerStatuses: [{ name: 'kafka', containerID: 'a', restartCount: 4, state: { running: {} }, ...container }],
      ...status,
    },
  }
}
