import { describe, expect, it } from 'vitest'
import { redundantNotifications } from '../../../testbed/monitoring/webhook.ts'

describe('notifications', () => {
  const delivery = (notification: number, alertname: string, status: 'firing' | 'resolved', receiver = 'chat') => ({
    ...{ notification, status, receiver, at: 0 },
    ...{ labels: { alertname }, annotations: {} },
  })

  it('are not redundant if an alert fires or resolves for their receiver', () => {
    const all = [
      delivery(0, 'A', 'firing'),
      delivery(1, 'A', 'firing', 'page'),
      delivery(2, 'A', 'firing'),
      delivery(2, 'B', 'firing'),
      delivery(3, 'A', 'firing'),
      delivery(3, 'B', 'resolved'),
    ]
    expect(redundantNotifications(all)).toEqual([])
  })

  it('are redundant if they only repeat alerts, or resolve alerts that were never sent', () => {
    const repeated = [delivery(1, 'A', 'firing'), delivery(1, 'B', 'resolved')]
    expect(redundantNotifications([delivery(0, 'A', 'firing'), ...repeated])).toEqual([repeated])
  })
})
