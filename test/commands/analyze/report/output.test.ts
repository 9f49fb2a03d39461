import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { writeReport } from '../../../../src/commands/analyze/report/output.ts'

const ioWith = (out: PassThrough) => ({ in: new PassThrough(), out, err: new PassThrough() })

it('an error while rendering fails the command instead of truncating the report', async () => {
  function* tooLong(): Generator<string> {
    yield 'begun'
    throw new RangeError('Invalid string length')
  }
  await expect(writeReport(tooLong(), undefined, ioWith(new PassThrough()))).rejects.toThrow('Invalid string length')
})

it('a reader that closes the pipe early is not an error', async () => {
  const out = new PassThrough()
  out.destroy()
  await expect(writeReport(['a', 'b'], undefined, ioWith(out))).resolves.toBeUndefined()
})
