import type { Failure, Result } from '../../src/model/helpers/result.ts'

/** Returns the value of a result, and throws if the result is a failure. */
export function valueOf<T>(result: Result<T>): T {
  if (!result.ok) throw new Error(`${result.failure.reason}: ${result.failure.detail}`)
  return result.value
}

/** Returns the failure of a result, and throws if the result is a success. */
export function failureOf(result: Result<unknown>): Failure {
  if (result.ok) throw new Error('succeeded')
  return result.failure
}
