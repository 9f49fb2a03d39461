/** Plays the stories of a range of seeds, and groups their violations by signature. */
import type { Violation } from './checker.ts'
import { kindOf, kinds, type KindName } from './draws.ts'
import { play, type PlayOptions } from './play.ts'
import { endingAt, shrink } from './shrink.ts'
import type { Story } from './story.ts'

export interface Finding {
  readonly signature: string
  /** The first story with this violation. */
  readonly seed: number
  readonly kind: KindName
  readonly violation: Violation
  /** The number of stories with it. */
  stories: number
}

export interface Search {
  readonly seed: number
  readonly stories: number
  /** Without it, each seed draws its kind. */
  readonly kind?: KindName | undefined
  readonly optionsFor?: (seed: number) => PlayOptions
  readonly onFailure?: (seed: number, kind: KindName, violations: readonly Violation[]) => void
}

export async function search({ seed: first, stories, ...options }: Search): Promise<readonly Finding[]> {
  const findings = new Map<string, Finding>()
  for (let seed = first; seed < first + stories; seed++) {
    const kind = options.kind ?? kindOf(seed)
    const violations = await play(kinds[kind].draw(seed), options.optionsFor?.(seed))
    if (violations.length > 0) options.onFailure?.(seed, kind, violations)
    for (const violation of violations) {
      const { signature } = violation
      findings.getOrInsert(signature, { signature, seed, kind, violation, stories: 0 }).stories++
    }
  }
  return [...findings.values()].sort((a, b) => a.signature.localeCompare(b.signature))
}

/** The finding with its shrunk story, as the command that replays it. */
export async function describeFinding({ signature, seed, kind, stories, violation }: Finding): Promise<string> {
  const violationIn = async (story: Story): Promise<Violation | undefined> =>
    (await play(story, { until: signature })).find((each) => each.signature === signature)
  const story = await shrink(
    endingAt(kinds[kind].draw(seed), violation.second),
    async (candidate) => (await violationIn(candidate)) !== undefined,
  )
  const { second, detail } = (await violationIn(story)) ?? violation
  const heading = `${signature} (stories: ${stories}, first: --kind ${kind} --trace ${seed})`
  return `${heading}\nAt ${second} s: ${detail}\nnpm run trial -- simulate --trace '${JSON.stringify(story)}'\n`
}
