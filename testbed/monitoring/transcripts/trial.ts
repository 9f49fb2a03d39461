/** Plays stories into a directory, and judges the stories that a directory holds. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { judge } from './judge.ts'
import { messageOf } from './message.ts'
import { playStory } from './play.ts'
import type { StoryRecord } from './record.ts'
import { STORIES, type Story } from './stories.ts'
import { resultOf, transcriptOf } from './transcript.ts'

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

/** Saves every build's transcript and prints the first build's. Returns whether that build is right in all stories. */
export function judgeStories(directory: string, stories = STORIES): boolean {
  const saved = stories.filter((story) => existsSync(recordFileOf(directory, story)))
  if (saved.length === 0) throw new Error(`${directory} holds no played story`)
  const results: string[] = []
  let isRight = true
  for (const story of saved) {
    const record = JSON.parse(readFileSync(recordFileOf(directory, story), 'utf8')) as StoryRecord
    const facts = { ...record, owners: story.owners }
    for (const [index, { build, received }] of record.builds.entries()) {
      const messages = received.map(messageOf)
      const findings = judge(messages, facts)
      const transcript = `# ${story.name}, ${build}\n\n${transcriptOf(messages, facts, findings)}\n`
      writeFileSync(join(directory, story.name, `transcript-${index + 1}.txt`), transcript)
      results.push(`${story.name}, ${build}: ${resultOf(messages, findings)}`)
      if (index > 0) continue
      console.log(transcript)
      isRight &&= findings.length === 0
    }
  }
  console.log(results.join('\n'))
  return isRight
}
