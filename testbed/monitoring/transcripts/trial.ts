/** Plays stories into a directory, and judges the stories that a directory holds. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Facts } from './facts.ts'
import { judge, judgeAdvice } from './judge.ts'
import { messageOf } from './message.ts'
import { playStory } from './play.ts'
import type { StoryRecord } from './record.ts'
import { STORIES, type Story } from './stories.ts'
import { findingText, resultOf, transcriptOf } from './transcript.ts'

const recordFileOf = (directory: string, { name }: Story): string => join(directory, name, 'record.json')

export async function playStories(
  stories: readonly Story[],
  builds: readonly string[],
  directory: string,
): Promise<void> {
  mkdirSync(directory, { recursive: true })
  for (const story of stories) {
    const own = join(directory, story.name)
    // Fails if it exists, because the state of an earlier run would change the messages.
    mkdirSync(own)
    console.log(`Playing ${story.name}. The logs are in ${own}.`)
    writeFileSync(recordFileOf(directory, story), `${JSON.stringify(await playStory(story, builds, own))}\n`)
  }
}

interface Result {
  readonly line: string
  /** A finding about the first build. */
  readonly isFailure: boolean
}

/** Saves a transcript for each build and route, and prints the first build's. */
function judgeStory(directory: string, story: Story): readonly Result[] {
  const record = JSON.parse(readFileSync(recordFileOf(directory, story), 'utf8')) as StoryRecord
  const minIsr = Number(story.cluster.brokerConfig?.['min.insync.replicas'] ?? 1)
  const facts: Facts = { ...record, owners: story.owners, minIsr }
  const results = [...judgeAdvice(facts)].map((finding) => ({
    line: `${story.name}: ${findingText(finding)}`,
    isFailure: true,
  }))
  for (const [index, { build, page, routes }] of record.builds.entries()) {
    for (const { route, received } of routes) {
      const title = `${story.name}, ${build}, ${route}`
      const messages = received.map(messageOf)
      const findings = judge(messages, facts, route, page)
      const transcript = `# ${title}\n\n${transcriptOf(messages, facts, findings)}\n`
      writeFileSync(join(directory, story.name, `transcript-${index + 1}-${route}.txt`), transcript)
      if (index === 0) console.log(transcript)
      results.push({
        line: `${title}: ${resultOf(messages, facts, findings)}`,
        isFailure: index === 0 && findings.length > 0,
      })
    }
  }
  return results
}

/** Returns whether the first build is right in all stories, by every route. */
export function judgeStories(directory: string, stories = STORIES): boolean {
  const saved = stories.filter((story) => existsSync(recordFileOf(directory, story)))
  if (saved.length === 0) throw new Error(`${directory} holds no played story`)
  const results = saved.flatMap((story) => judgeStory(directory, story))
  console.log(results.map(({ line }) => line).join('\n'))
  return !results.some(({ isFailure }) => isFailure)
}
