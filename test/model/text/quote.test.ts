import { expect, it } from 'vitest'
import { shortened } from '../../../src/model/facts/exit-lines.ts'
import { cutQuote, truncateQuoting } from '../../../src/model/text/quote.ts'

it.each([
  ['Ids differ. If this is a new broker, you should remove all data in its directories.', 'Ids differ…'],
  ['Ids differ. Remove all data in its directories if this is a new broker.', 'Ids differ…'],
  ['Ids differ. Remove all data. That is safe only on a broker without replicas.', 'Ids differ…'],
  ['Ids differ, please format the disk, but only on a broker without replicas.', 'Ids differ,…'],
  ['Bad index. The directory should be deleted, unless it has the last replica.', 'Bad index…'],
  ['Bad index. Try deleting the directory, unless it has the last replica.', 'Bad index…'],
  [
    'Failed to delete the segment at the offset 1234567890 of orders-1',
    'Failed to delete the segment at the offset 123456…',
  ],
  [
    'Delete failed for the segment at the offset 1234567890 of orders-1',
    'Delete failed for the segment at the offset 12345…',
  ],
  ['If this broker is new, remove all data.', 'If this broker is new, remove all data.'],
  [
    'You must set node.id to the same value as broker.id on this node',
    'You must set node.id to the same value as broker.…',
  ],
  ['You should try deleting the directory, unless it has the last replica.', '…'],
])('%s is quoted as %s', (text, quote) => {
  expect(cutQuote(text, 50)).toBe(quote)
})

it('keeps no part of a quoted instruction, wherever the sentence is truncated', () => {
  const text = 'Its start failed: "Ids differ. Remove all data if this is a new broker."'
  for (let length = 1; length < text.length; length++) expect(truncateQuoting(text, length)).not.toContain('R')
})

it('keeps the words that name an exit cause even if they come after the cut', () => {
  expect(shortened(`Cannot write /${'x'.repeat(99)}: No space left on device`, 17)).toBe(
    'Cannot write /xx… No space left on device',
  )
})

it.each([
  [': Stale file handle', 'Cannot write /xx… Stale file handle'],
  [' (Permission denied)', 'Cannot write /xx… Permission denied'],
  [': No space left on device', 'Cannot write /xx… No space left on device'],
  [': Remove the directory', 'Cannot write /xx…'],
])("keeps a file error's reason behind a long path, but no instruction: %s", (end, quote) => {
  const once = shortened(`Cannot write /${'x'.repeat(99)}${end}`, 50)
  expect(shortened(once, 17)).toBe(quote)
})
