/** Shrinks a story: tries simpler ones, and keeps each that still fails, until none does. */
import { assignmentOf, type Setup, type Story, type TimedAct } from './story.ts'

export async function shrink(story: Story, fails: (story: Story) => Promise<boolean>): Promise<Story> {
  let smallest = story
  // A candidate that did not fail before seldom fails after the next reduction, so a pass continues where it was.
  for (let hasShrunk = true; hasShrunk;) {
    hasShrunk = false
    for (let index = 0; ;) {
      const candidate = simplerThan(smallest)[index]
      if (candidate === undefined) break
      if (await fails(candidate)) [smallest, hasShrunk] = [candidate, true]
      else index++
    }
  }
  return smallest
}

/** The story up to this second. */
export function endingAt(story: Story, second: number): Story {
  const acts: TimedAct[] = []
  let left = second
  for (const act of story.acts) {
    if (act.after > left) return { ...story, acts: [...acts, { after: left, do: 'wait' }] }
    acts.push(act)
    left -= act.after
  }
  return story
}

function simplerThan({ setup, acts }: Story): readonly Story[] {
  return [
    ...fewerApplications({ setup, acts }),
    ...fewerActs(acts).map((simpler) => ({ setup, acts: simpler })),
    ...simplerSetups(setup, acts).map((simpler) => ({ setup: simpler, acts })),
    ...shorterActs(acts).map((simpler) => ({ setup, acts: simpler })),
  ]
}

/** Keeps one of several applications, with its own acts and topics. */
function fewerApplications({ setup, acts }: Story): readonly Story[] {
  const { applications = [], topics } = setup
  if (applications.length < 2) return []
  return applications.map((kept) => {
    const unread = applications.flatMap((other) => other.topics).filter((name) => !kept.topics.includes(name))
    return {
      setup: { ...setup, applications: [kept], topics: topics.filter(({ name }) => !unread.includes(name)) },
      acts: withoutActs(acts, (act) => 'application' in act && act.application !== kept.name),
    }
  })
}

/** The other acts keep their times, and the story its length. */
function withoutActs(acts: readonly TimedAct[], isDropped: (act: TimedAct) => boolean): readonly TimedAct[] {
  const kept: TimedAct[] = []
  let after = 0
  for (const act of acts) {
    after += act.after
    if (isDropped(act)) continue
    kept.push({ ...act, after })
    after = 0
  }
  return after === 0 ? kept : [...kept, { after, do: 'wait' }]
}

function fewerActs(acts: readonly TimedAct[]): readonly (readonly TimedAct[])[] {
  return acts.flatMap((act, i) => {
    const next = acts[i + 1]
    if (next !== undefined) return [acts.toSpliced(i, 2, { ...next, after: act.after + next.after })]
    return act.do === 'wait' ? [acts.slice(0, i)] : [acts.with(i, { after: act.after, do: 'wait' })]
  })
}

function shorterActs(acts: readonly TimedAct[]): readonly (readonly TimedAct[])[] {
  return acts.flatMap((act, i) => {
    // The exporter gets a few seconds to start.
    const least = i === 0 ? 4 : 0
    const pauses = new Set([least, Math.floor(act.after / 2), act.after - 3].filter((s) => s >= least && s < act.after))
    const shorter = [...pauses].map((after): TimedAct => ({ ...act, after }))
    if (act.do === 'roll' && act.brokers.length > 1)
      shorter.push({ ...act, brokers: act.brokers.slice(1) }, { ...act, brokers: act.brokers.slice(0, -1) })
    return shorter.map((simpler) => acts.with(i, simpler))
  })
}

function simplerSetups(setup: Setup, acts: readonly TimedAct[]): readonly Setup[] {
  const { topics, mode, brokers } = setup
  const options = [
    'combined',
    'racks',
    'canary',
    'shortTimeouts',
    'answersLate',
    'withoutQuorumAddresses',
    'followsLogs',
    // Three combined voters need three brokers.
    ...(brokers < 3 && setup.combined === true ? [] : ['singleVoter']),
    'groupLoadSeconds',
    'applications',
    'timing',
  ].filter((key) => key in setup)
  const without = (key: string) => Object.fromEntries(Object.entries(setup).filter(([name]) => name !== key))
  const named = acts.flatMap((act) =>
    'brokers' in act ? act.brokers : 'leader' in act ? [act.broker, act.leader] : 'broker' in act ? [act.broker] : [],
  )
  const isLastUsed = named.includes(brokers) || topics.flatMap(assignmentOf).flat().includes(brokers)
  return [
    ...options.map((key) => without(key) as unknown as Setup),
    ...(mode === 'kraft' ? [] : [{ ...setup, mode: 'kraft' as const }]),
    ...(topics.length > 1 ? topics.map((_, i) => ({ ...setup, topics: topics.toSpliced(i, 1) })) : []),
    ...topics.flatMap((topic, i) => {
      const partitions = topic.replicas.split(' ')
      const fewer = partitions.length > 1 ? partitions.map((_, p) => partitions.toSpliced(p, 1).join(' ')) : []
      return fewer.map((replicas) => ({ ...setup, topics: topics.with(i, { ...topic, replicas }) }))
    }),
    ...(brokers > 3 && !isLastUsed ? [{ ...setup, brokers: brokers - 1 }] : []),
  ]
}
