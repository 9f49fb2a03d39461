/** Checks what the shipped rules and templates make of real outages. RECORDINGS=all checks every recording. */
import { expect, it } from 'vitest'
import { recordingNames } from '../../testbed/recordings/recording.ts'
import { maySkip, optionalTools } from '../support/optional-tools.ts'
import { describeWithPromtool } from '../support/promtool.ts'
import { faultsOf, ruleMessagesOf } from './rendered-messages.ts'
import { watch } from './side-by-side.ts'

const outages = ['zk-two-kills', 'zk-quorum-lost', 'kraft-quorum-lost']

describeWithPromtool('messages from Alertmanager', () => {
  it
    .skipIf(maySkip && optionalTools.amtool.isMissing)
    .each(process.env['RECORDINGS'] === 'all' ? recordingNames() : outages)(
    'are specific, and neither repeat nor contradict themselves in %s',
    async (recording) => {
      const messages = ruleMessagesOf((await watch(recording)).first, 'shop')
      if (outages.includes(recording)) expect(messages.map(({ text }) => text).join()).toContain('To do')
      expect(faultsOf(messages, 'shop')).toEqual([])
    },
    300_000,
  )
})
