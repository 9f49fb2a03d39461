/** Reads advice as an operator does, without the cautions' types, and finds repetitions and contradictions. */

const atMostOnce = [
  /Do not restart (running |other |any )?brokers?(?! \d)\b|Run may-stop before/g,
  /Keep [^.:]*disks?\b/g,
  /not change min\.insync\.replicas/g,
  /Do not restart (consumers|clients)/g,
]

const never = [
  /Keep (its|their) /,
  /(?:Start|then start) broker (\d+)\b.*Do not start broker \1\b/,
  /(?:Restart|Stop|Kill) broker (\d+)\b.*Do not (?:restart|stop) (?:broker \1|(?:running )?brokers|any broker)\b(?! unless)/,
]

export function cautionFlaws(advice: string): readonly string[] {
  const repeated = atMostOnce.filter((pattern) => [...advice.matchAll(pattern)].length > 1)
  return [...repeated, ...never.filter((pattern) => pattern.test(advice))].map(({ source }) => `${source}: ${advice}`)
}
