/** Plays the stories of a range of seeds, and groups their violations by signature. */
import type { Violation } from './checker.ts'
import { drawStory } from './draw.ts'
import { play } from './play.ts'
import { endingAt, shrink } from './shrink.ts'
import { storyText, type Story } from './story.ts'
import type { YesShare } from './yes-share.ts'

export interface Finding {
  readonly signature: string
  /** The first seed with this violation. */
  readonly seed: number
  readonly story: Story
  /** The time and the detail of its violation. */
  readonly text: string
  /** The number of stories with it. */
  stories: number
}

/**
 * Plays random stories and collects their violations. A coarse run skips polls, which can itself mislead the exporter,
 * so only an exact run's violations count.
 */
export async function search(
  firstSeed: number,
  stories: number,
  isExact = false,
  draw = drawStory,
  share?: YesShare,
  onFailure?: (seed: number, story: Story, violations: readonly Violation[]) => void,
): Promise<readonly Finding[]> {
  const findings = new Map<string, Finding>()
  for (let seed = firstSeed; seed < firstSeed + stories; seed++) {
    const story = draw(seed)
    let violations = await play(story, {
      isCoarse: !isExact,
      sample: (truth, exporter) => share?.sample(truth, exporter, seed),
    })
    if (!isExact && violations.length > 0) violations = await play(story)
    if (violations.length > 0) onFailure?.(seed, story, violations)
    for (const { signature, second, detail } of violations) {
      const finding = findings.get(signature) ?? {
        signature,
        seed,
        story,
        text: `At ${second} s: ${detail}`,
        stories: 0,
      }
      finding.stories++
      findings.set(signature, finding)
    }
  }
  return [...findings.values()].sort((a, b) => a.signature.localeCompare(b.signature))
}

/** The finding with its shrunk story, which can be pasted into fixed-stories.ts. */
export async function describeFinding({ signature, seed, story: drawn, stories }: Finding): Promise<string> {
  const violationIn = async (story: Story): Promise<Violation | undefined> =>
    (await play(story, { until: signature })).find((violation) => violation.signature === signature)
  const story = await shrink(
    endingAt(drawn, (await violationIn(drawn))?.second ?? Infinity),
    async (candidate) => (await violationIn(candidate)) !== undefined,
  )
  const violation = await violationIn(story)
  const heading = `${signature} (stories: ${stories}, first seed: ${seed})`
  return `${heading}\nAt ${violation?.second} s: ${violation?.detail}\n${storyText(story)}\n`
}
