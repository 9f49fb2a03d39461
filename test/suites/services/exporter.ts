/** The parts of the exporter that watch.ts bundles. */
export { buildInfo } from '../../../src/commands/cli/build-info.ts'
export { runCheck } from '../../../src/commands/cli/check.ts'
export { createCluster } from '../../../src/server/cluster.ts'
export { loadConfig } from '../../../src/config/load.ts'
export { overload } from '../../../src/collect/net/event-loop.ts'
export { HostsFile } from '../../../src/collect/net/hosts-file.ts'
