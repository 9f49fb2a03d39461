/** The command line of `npm run bench -- outage`. */
import { z } from 'zod'
import { count, positive, readOptions } from '../options.ts'

const help = `Scrapes, CPU time, memory, requests, connections, the age of offsets and detection times of the built exporter on a fake cluster:
first in calm, and then after brokers are killed and leaders elected. Each exporter has its own cluster.
The exporters share the calm phases, and have their outages one after the other.
Exits with 1 if this build never showed the outage, or a scrape in its outage took longer than Prometheus' default timeout. Linux only.

  npm run bench -- outage [options]
  npm run bench -- outage --partitions 4000 --groups 5 --brokers 3 --replicas 2 --kill 2,3 --plain --floor --peer PATH
  npm run bench -- outage --partitions 100,100000 --groups 0 --brokers 3 --calm-only --traffic idle,busy --no-health
  npm run bench -- outage --partitions 2500 --groups 2000 --calm-only --entries 200 --heap --beside DIR

The cluster
  --partitions LIST     one run for each size, default 50000
  --topic-partitions N  default 25
  --brokers N           default 12
  --replicas N          default 3
  --groups N            default 5000
  --group-commits N     committed offsets of each group, default 25
  --round-trip N        delays every response by N ms, as a slow link does; default 0

The phases
  --warm-up N           seconds, default 75. The alert pace lasts a minute, and V8 has shrunk its heap a minute later
  --seconds N           length of each later phase, default 60
  --traffic LIST        one calm phase for each, default steady. idle: no offset moves. steady: every partition is written to.
                        busy: each log end is also ahead of its high watermark, which is the most expensive healthy state
  --kill LIST           the brokers that die, default 4,5,6
  --elect-after N       seconds from the kill to the election, in which writes stall; default 0. ZooKeeper takes about 18
  --further-faults      after the outage, also times a stall, a paused broker, and the end of each
  --calm-only           no outage
  --together            all exporters have their outages at the same time, which suits a small cluster

The scrapes
  --every N             interval in seconds, default 15
  --plain               without gzip
  --scrapers N          how many scrapes run at the same time, default 1
  --delay N             seconds from the start of a phase, such as the kill, to its first scrape; default 0
  --no-health           omits the request for /-/healthy every second, whose cost shows on a small cluster

The exporters
  --beside DIR          another built checkout to compare with; may be repeated
  --peer PATH           a kafka_exporter binary to compare with. Add --no-health to compare CPU: only builds get that request
  --floor               afterwards, measures a bare Node process that serves this build's responses from memory
  --cpu CORES           holds each exporter to this much CPU, such as 0.5; needs root
  --entries N           gives this build, and no other, N entries in group.limits
  --heap                forces a garbage collection after each phase, and reports what remains`

const flag = z.boolean().default(false)

const schema = z
  .object({
    partitions: z.array(positive.int()).default([50_000]),
    'topic-partitions': positive.int().default(25),
    brokers: positive.int().default(12),
    replicas: positive.int().default(3),
    groups: count.default(5_000),
    'group-commits': positive.int().default(25),
    'round-trip': count.default(0),
    'warm-up': positive.default(75),
    seconds: positive.default(60),
    traffic: z.array(z.enum(['idle', 'steady', 'busy'])).default(['steady']),
    kill: z.array(positive.int()).default([4, 5, 6]),
    'elect-after': count.default(0),
    'further-faults': flag,
    'calm-only': flag,
    together: flag,
    every: positive.default(15),
    plain: flag,
    scrapers: positive.int().default(1),
    delay: z.coerce.number().nonnegative().default(0),
    'no-health': flag,
    beside: z.array(z.string()).default([]),
    peer: z.string().optional(),
    floor: flag,
    cpu: positive.optional(),
    entries: count.default(0),
    heap: flag,
  })
  .refine((given) => given['calm-only'] || Math.max(...given.kill) <= given.brokers, '--kill exceeds --brokers')
  .refine((given) => given['elect-after'] < given.seconds, '--elect-after must be less than --seconds')
  .refine(({ delay, seconds }) => delay < seconds, '--delay must be less than --seconds')

export const options = readOptions(help, schema)
