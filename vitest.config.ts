import { availableParallelism } from 'node:os'
import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

// No project sets `retry`: a retry would hide a wrong value.
// A real cluster takes most of two cores, so these files run one at a time.
const onClusters = { fileParallelism: false, testTimeout: 300_000, hookTimeout: 300_000, teardownTimeout: 60_000 }
const withoutCluster = {
  // With isolation, half of the run time goes into loading the same modules for each file.
  isolate: false,
  // The timeouts only catch tests that hang: a busy machine may be twenty times slower than an idle one.
  testTimeout: 120_000,
  hookTimeout: 120_000,
  expect: { poll: { timeout: 60_000 } },
  // The default is one worker fewer than cores, which would leave half of a two-core machine idle.
  maxWorkers: '100%',
}
// A slow or long test can take a minute beside other steps, and three times as long on a slow host.
const heavy = { ...withoutCluster, testTimeout: 600_000, hookTimeout: 600_000 }
// A file's name selects its suite. contributing/testing.md has the limits.
const slow = 'test/**/*.slow.test.ts'
const long = 'test/**/*.long.test.ts'
// Needs tools that take minutes to build.
const chart = 'test/suites/deploy/chart.test.ts'
// Needs dist/.
const built = 'test/suites/built/*.test.ts'
// Needs Chromium.
const inBrowser = 'test/suites/browser/**'
// Waits four minutes for an alert of a real Prometheus.
const mostlyIdle = 'test/suites/docs/getting-started.slow.test.ts'

/** Starts the idle file first, so that the others run during its wait. Vitest would start it late, because it is small. */
class IdleFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isIdle = ({ moduleId }: TestSpecification): boolean => moduleId.endsWith(mostlyIdle)
    return [...files.filter(isIdle), ...(await super.sort(files.filter((file) => !isIdle(file))))]
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: IdleFirst },
    // Outside CI, the default writes a missing snapshot and passes. `--update` overrides this.
    update: 'none',
    // Without it, a run of one file spends most of its time compiling the sources again.
    fsModuleCache: true,
    projects: [
      {
        test: {
          name: 'unit',
          include: ['test/**/*.test.ts'],
          exclude: ['test/suites/integration/**', chart, inBrowser, built, slow, long],
          sequence: { groupOrder: 0 },
          ...withoutCluster,
        },
      },
      { test: { name: 'built', include: [built], sequence: { groupOrder: 0 }, ...withoutCluster } },
      {
        test: {
          name: 'slow',
          include: [slow],
          sequence: { groupOrder: 1 },
          ...heavy,
          // These files spend about half of their time waiting for sockets and child processes.
          maxWorkers: Math.max(4, availableParallelism()),
        },
      },
      // .ci/run gives these only the CPU time that other steps leave.
      { test: { name: 'long', include: [long], sequence: { groupOrder: 2 }, ...heavy } },
      {
        test: {
          name: 'chart',
          include: [chart],
          testTimeout: 120_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 5 },
        },
      },
      {
        test: {
          name: 'browser',
          include: [`${inBrowser}/*.test.ts`],
          isolate: false,
          // The timeouts only catch tests that hang.
          testTimeout: 120_000,
          hookTimeout: 120_000,
          expect: { poll: { timeout: 60_000 } },
          // The tests without JavaScript wait for the real clock, so the other files run beside them.
          maxWorkers: 2,
          sequence: { groupOrder: 6 },
        },
      },
      {
        test: {
          name: 'real-cluster',
          include: ['test/suites/integration/real-cluster.test.ts'],
          sequence: { groupOrder: 3 },
          ...onClusters,
        },
      },
      {
        test: {
          name: 'night',
          include: ['test/suites/integration/night.test.ts'],
          sequence: { groupOrder: 8 },
          ...onClusters,
        },
      },
      {
        test: {
          name: 'consumers',
          include: ['test/suites/integration/consumers.test.ts'],
          sequence: { groupOrder: 10 },
          ...onClusters,
        },
      },
      {
        test: {
          name: 'drills',
          include: ['test/suites/integration/drills.test.ts'],
          sequence: { groupOrder: 4 },
          ...onClusters,
        },
      },
      {
        test: {
          name: 'kubernetes',
          include: ['test/suites/integration/kubernetes/*.test.ts'],
          sequence: { groupOrder: 9 },
          ...onClusters,
          // A drain retries only every 5 s, and a test may need several.
          testTimeout: 420_000,
          maxConcurrency: 4,
        },
      },
      {
        test: {
          name: 'integration',
          include: ['test/suites/integration/*.test.ts'],
          exclude: ['test/suites/integration/{real-cluster,drills,night,consumers}.test.ts'],
          sequence: { groupOrder: 7 },
          ...onClusters,
        },
      },
    ],
  },
})
