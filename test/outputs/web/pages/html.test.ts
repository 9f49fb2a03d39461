import { expect, it } from 'vitest'
import { joinHtml, markup, trustedHtml } from '../../../../src/model/text/html.ts'

it.each([
  ['escapes text', markup`<p>${`<b>&"'`}</p>`, '<p>&lt;b&gt;&amp;&quot;&#39;</p>'],
  ['replaces control characters, also in lists', markup`${['a\u202e', ['\x1b']]}`, 'a\ufffd\ufffd'],
  ['does not escape a nested template again', markup`<p>${markup`<b>${'&'}</b>\n`}</p>`, '<p><b>&amp;</b>\n</p>'],
  ['inserts 0, but nothing for undefined and false', markup`${0}${undefined}${false}`, '0'],
  ['inserts trusted HTML unchanged', markup`${trustedHtml('<br>\n')}`, '<br>\n'],
  ['escapes joined items but not the separator', joinHtml(['<', markup`<i>`], '<br>'), '&lt;<br><i>'],
])('%s', (_, actual, expected) => {
  expect(actual.toString()).toBe(expected)
})
