/** Healthy workloads of a volume. Sizes are in GiB, and times in minutes. */
import { Prng } from '../../helpers/prng.ts'
import { day, hour, week, type Topic, type Workload } from './volume.ts'

/** Traffic that follows the time of day, between `1 - depth` and `1 + depth` times its mean. */
const daily = (minute: number, depth: number): number => 1 + depth * Math.sin((2 * Math.PI * (minute - 8 * hour)) / day)
const isWeekday = (minute: number): boolean => minute % week < 5 * day

/** A topic that holds about 400 GiB. */
const stream = (keep: number, shape = (minute: number) => daily(minute, 0.6)): Topic => ({
  partitions: 36,
  keep,
  writes: (minute) => (400 / keep) * shape(minute),
})
const office = (minute: number): number => (isWeekday(minute) ? 1 : 0.2) * daily(minute, 0.8)

/** A job that writes `size` within `minutes`, from 02:00 on. */
const job = (size: number, minutes: number, keep: number, every = day): Topic => ({
  partitions: 24,
  keep,
  writes: (minute) => ((minute + every - 2 * hour) % every < minutes ? size / minutes : 0),
})
const beside = (name: string, topic: Topic): Workload => ({ name, topics: [stream(week), topic] })

/** The workloads with which the rule was developed. */
const known: readonly Workload[] = [
  { name: 'daily cycle, kept 7 d', topics: [stream(week)] },
  { name: 'daily cycle, kept 6 h', topics: [stream(6 * hour)] },
  { name: 'quiet weekends, kept 3 d', topics: [stream(3 * day, office)] },
  { name: 'quiet weekends, kept 1 d', topics: [stream(day, office)] },
  { name: 'even partitions, kept 1 h', topics: [{ partitions: 100, keep: hour, isEven: true, writes: () => 2.8 }] },
  beside('nightly 200 GiB in 30 min, kept 12 h', job(200, 30, 12 * hour)),
  beside('nightly 100 GiB in 20 min, kept 12 h', job(100, 20, 12 * hour)),
  beside('nightly 200 GiB in 1 h, kept 1 d', job(200, hour, day)),
  beside('nightly 200 GiB in 30 min, kept 3 d', job(200, 30, 3 * day)),
  beside('nightly 200 GiB in 3 h, kept 12 h', job(200, 3 * hour, 12 * hour)),
  beside('every 6 h 100 GiB in 20 min, kept 3 h', job(100, 20, 3 * hour, 6 * hour)),
  beside('weekly 200 GiB in 30 min, kept 3 d', job(200, 30, 3 * day, week)),
]

/** A number from 0 to 1 that is fixed for each period, such as a day. */
const luckOf = (period: number): number => new Prng(7_919 * period).next()
const ramp = (minute: number, from: number, minutes: number): number =>
  Math.min(1, Math.max(0, (minute - from) / minutes))

/** Like `job`, but each night's size is between half and one and a half times `size`, and it starts up to 3 hours late. */
const unevenJob = (size: number, minutes: number, keep: number): Topic => ({
  partitions: 24,
  keep,
  writes: (minute) => {
    const night = Math.floor(minute / day)
    const since = (minute % day) - 3 * hour * luckOf(night + 100)
    return since >= 0 && since < minutes ? (size * (0.5 + luckOf(night))) / minutes : 0
  },
})

/** The workloads that were written after the rule, and did not shape it. */
const unseen: readonly Workload[] = [
  beside('nightly 100 to 300 GiB in 45 min, kept 18 h', unevenJob(200, 45, 18 * hour)),
  beside('hourly 30 GiB in 4 min, kept 2 h', job(30, 4, 2 * hour, hour)),
  beside('every 10 min 5 GiB in 1 min, kept 4 h', job(5, 1, 4 * hour, 10)),
  beside('nightly 100 GiB in 1 min, kept 6 h', job(100, 1, 6 * hour)),
  beside('every 30 days 250 GiB in 2 h, kept 2 d', job(250, 2 * hour, 2 * day, 30 * day)),
  {
    name: 'two nightly jobs that overlap',
    topics: [stream(3 * day), job(120, 90, 8 * hour), unevenJob(80, 30, 20 * hour)],
  },
  {
    name: 'traffic grows by 1 % a day, kept 1 d',
    topics: [stream(day, (minute) => daily(minute, 0.6) * 1.01 ** (minute / day))],
  },
  {
    name: 'trading hours only, kept 12 h',
    topics: [stream(12 * hour, (minute) => (isWeekday(minute) && minute % day < 7 * hour ? 2 : 0.02))],
  },
  {
    name: 'traffic differs by 30 % from day to day, kept 2 d',
    topics: [stream(2 * day, (minute) => daily(minute, 0.4) * (0.7 + 0.6 * luckOf(Math.floor(minute / day))))],
  },
  { name: 'busy, 400 partitions, kept 30 min', topics: [{ ...stream(30), partitions: 400 }] },
  {
    name: 'a nightly backup of 200 GiB in 40 min on the same volume',
    topics: [stream(week)],
    otherFiles: (minute) => (minute % day < 3 * hour ? 200 * ramp(minute % day, hour, 40) : 0),
  },
  {
    name: 'every 10 days 300 GiB are moved here in 25 min',
    topics: [stream(week)],
    moved: (minute) => {
      const since = minute % (10 * day)
      const size = 300 * ramp(since, 0, 25)
      return since < 3 * day ? { size, lacking: 300 - size } : { size: 0, lacking: 0 }
    },
  },
]

export const workloads: readonly Workload[] = [...known, ...unseen]
