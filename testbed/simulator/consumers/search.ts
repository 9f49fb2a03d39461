/** Plays and judges stories of consumers, each with its disturbed twin, and describes the results. */
import { drawCluster } from './draw.ts'
import { judge, type Violation } from './judge.ts'
import { play, type Poll } from './play.ts'
import type { Story } from './story.ts'
import { compareTwins } from './twins.ts'

/** Always plays whole clusters, so that a seed has the same result in every run. */
async function* playSeeds(from: number, until: number) {
  for (let next = from; next < until;) {
    const cluster = drawCluster(next)
    const calm = await play(cluster)
    const disturbed = await play(cluster, cluster.disturbance)
    const wanted = cluster.stories.filter(({ seed }) => seed >= from && seed < until)
    for (const story of wanted) yield resultOf(story, calm.get(story) ?? [], disturbed.get(story) ?? [])
    next += wanted.length
  }
}

function resultOf(story: Story, calm: readonly Poll[], disturbed: readonly Poll[]) {
  const ofCalm = judge(story, calm)
  const ofDisturbed = judge(story, disturbed, story.disturbance)
    .filter(({ signature }) => !ofCalm.some((known) => known.signature === signature))
    .map(({ signature, second }) => ({ signature: `twin: ${signature}`, second }))
  const firsts = new Map<string, Violation>()
  for (const violation of [...ofCalm, ...ofDisturbed, ...compareTwins(story, calm, disturbed)])
    if (!firsts.has(violation.signature)) firsts.set(violation.signature, violation)
  return { story, calm, disturbed, violations: [...firsts.values()] }
}

const maxExamples = 3

/** One text for each kind of violation whose signature contains `only`, and the number of stories with any of them. */
export async function searchConsumers(firstSeed: number, stories: number, only = '') {
  const examples = new Map<string, readonly string[]>()
  const failing = new Set<number>()
  for await (const { story, violations } of playSeeds(firstSeed, firstSeed + stories)) {
    const { seed } = story
    for (const { signature, second } of violations) {
      if (!signature.includes(only)) continue
      failing.add(seed)
      examples.set(signature, [
        ...(examples.get(signature) ?? []),
        `  seed ${seed} at ${second} s: ${summaryOf(story)}`,
      ])
    }
  }
  const findings = [...examples].map(([signature, lines]) =>
    [`${signature} (stories: ${lines.length})`, ...lines.slice(0, maxExamples)].join('\n'),
  )
  return { findings: findings.sort(), failingStories: failing.size }
}

function summaryOf({ plot, application, traffic, disturbance }: Story): string {
  return [
    plot,
    application.type,
    `${application.commits} ${application.commitEvery} s`,
    `${traffic.records} records/${traffic.every} s`,
    `${disturbance.kind} ${disturbance.at}+${disturbance.seconds} s`,
  ].join(', ')
}

/** Prints each poll's truth and answer, and the twin's answer where it differs. Returns the number of violations. */
export async function traceConsumers(seed: number, print: (line: string) => void): Promise<number> {
  const { value: result } = await playSeeds(seed, seed + 1).next()
  if (result === undefined) throw new Error(`no story has the seed ${seed}`)
  const { story, calm, disturbed, violations } = result
  print(JSON.stringify(story))
  for (const poll of calm) {
    const { condition, unreadAge, uncommittedAge, lost, deletedAhead } = poll.truth
    const ages = `unread ${unreadAge} s, uncommitted ${uncommittedAge} s`
    const losses = lost + deletedAhead > 0 ? `, lost ${lost}, deleted ahead ${deletedAhead}` : ''
    const answer = answerText(poll)
    const twin = answerText(disturbed.find(({ second }) => second === poll.second))
    print(`${poll.second} s ${condition}, ${ages}${losses} | ${answer}${twin === answer ? '' : ` | twin: ${twin}`}`)
    for (const { signature, second } of violations) if (second === poll.second) print(`  VIOLATION ${signature}`)
  }
  return violations.length
}

function answerText(poll: Poll | undefined): string {
  if (poll === undefined) return 'down'
  const { diagnosis, skipped, alerts, commands } = poll.answer
  return [
    diagnosis,
    ...(skipped > 0 ? [`skipped ${skipped}`] : []),
    ...alerts.map(({ name, holds }) => (holds === true ? name : `${name} (${holds === false ? 'resolving' : 'held'})`)),
    ...commands.flatMap((command) => /--\w+-offsets/.exec(command) ?? []),
  ].join(', ')
}
