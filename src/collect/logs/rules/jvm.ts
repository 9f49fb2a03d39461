/** Rules for JVM errors and exhausted resources, for both Kafka and ZooKeeper. */
import type { LogComponent } from '../../../model/facts/log-event.ts'
import { rulesOf, type LogRule, type RuleTable } from './rule.ts'
import type { LineSpec } from './line-pattern.ts'

const timeless = (line: string): LineSpec => ({ line, isTimeless: true })

/**
 * The output of a start that fails before the server can log. Strimzi and the image apache/kafka run `kafka-storage.sh`
 * first, so a wrong setting or cluster id is an uncaught exception of that tool. Each line must match `failedLaunch`.
 */
export const failedLaunchLines: readonly LineSpec[] = [
  'Exception in thread "main" <reason:.{1,2000}>',
  'Invalid maximum heap size',
  'Invalid initial heap size',
  'Unrecognized VM option',
  'Error opening zip file or JAR manifest missing',
  'Error: Could not create the Java Virtual Machine',
].map(timeless)

/** Words that only a server's error contains: its storage's meta.properties, or a setting that no client has. */
const wordsOfServer =
  /meta\.properties|(?:ConfigException|requirement failed).{0,300}[ "'](?:listeners|(?:log|controller|broker|node|process|advertised|listener|replica|offsets|inter\.broker)\.[a-z])/

/**
 * Whether a failed launch may be that of another program. Pasted text may include the output of a client or a command,
 * whose JVM fails with the same lines as a server's.
 */
export function mayBeOfOtherProgram({ event }: LogRule, jvmOutput: string): boolean {
  return !(event in jvmRules) && !wordsOfServer.test(jvmOutput)
}

/** Matches the words anywhere in the first line of an exception. */
const exceptionWith = (words: string): LineSpec[] =>
  [
    'java.lang.',
    'java.io.',
    'java.net.',
    'java.nio.',
    'Caused by: java.',
    'Exception in thread ',
    'Exception: java.',
  ].map((begins) => timeless(`${begins}…${words}`))

/**
 * The rules for exhausted memory, file descriptors and disk. Most match exceptions or JVM output, which have no
 * timestamp.
 */
function exhausted(
  component: LogComponent,
  name: string,
  memory: readonly LineSpec[],
  files: readonly LineSpec[],
): RuleTable {
  const { fatal, disk } = rulesOf(component)
  const once = { by: [], withinMs: 1_000 } as const
  return {
    [`${name}_oom`]: fatal.critical(
      'The JVM could not allocate memory, a memory mapping or a thread.',
      [
        ...memory,
        ...exceptionWith('<reason:OutOfMemoryError.{0,200}>'),
        timeless('<state:Terminating> due to java.lang.OutOfMemoryError'),
        timeless('<state:Aborting> due to java.lang.OutOfMemoryError'),
        timeless('# There is insufficient memory for the Java Runtime'),
        timeless('Could not reserve enough space for '),
      ],
      { by: ['state'], withinMs: 1_000 },
    ),
    [`${name}_fd_exhausted`]: fatal.critical(
      'The process ran out of file descriptors. Counted once a second.',
      [...files, ...exceptionWith('Too many open files')],
      once,
    ),
    [`${name}_disk_full`]: disk.critical(
      'A disk is full. Counted once a second.',
      exceptionWith('No space left on device'),
      once,
    ),
    [`${name}_jvm_crash`]: fatal.critical('The JVM itself crashed.', [
      timeless('# A fatal error has been detected by the Java Runtime Environment'),
    ]),
  }
}

export const jvmRules: RuleTable = {
  ...exhausted(
    'kafka',
    'kafka',
    ['Uncaught exception in …\n…OutOfMemoryError', 'Error due to\n…OutOfMemoryError'],
    ['Error while accepting connection\n…Too many open files'],
  ),
  ...exhausted(
    'zookeeper',
    'zk',
    [],
    [
      'Error accepting new connection: <reason:.{0,200}Too many open files>',
      'Message:Error accepting new connection: <reason:.{0,200}Too many open files>',
      'Message: Error accepting new connection: <reason:.{0,200}Too many open files>',
    ],
  ),
}
