/** Formats a measured duration, for the sentences of an incident and for its report. */

/** `400 ms`, `9.4 s`, `91 s`, `3 min 17 s`, `2 h 5 min`, `3 days 4 h`. */
export function elapsedText(ms: number): string {
  const whole = Math.max(0, Math.round(ms))
  if (whole > 0 && whole < 1_000) return `${whole} ms`
  if (whole < 10_000) return `${Math.round(whole / 100) / 10} s`
  const seconds = Math.round(whole / 1_000)
  if (seconds < 120) return `${seconds} s`
  if (seconds < 3_600) return inTwoUnits(seconds, 60, 'min', 's')
  const minutes = Math.round(seconds / 60)
  if (minutes < 48 * 60) return inTwoUnits(minutes, 60, 'h', 'min')
  return inTwoUnits(Math.round(minutes / 60), 24, 'days', 'h')
}

function inTwoUnits(amount: number, perLarge: number, large: string, small: string): string {
  const rest = amount % perLarge
  return `${Math.floor(amount / perLarge)} ${large}${rest === 0 ? '' : ` ${rest} ${small}`}`
}
