/**
 * Child process of bench/render.ts: this exporter's web server on a synthetic cluster. Argument: the number of
 * partitions.
 */
import { buildInfo } from '../../src/commands/cli/build-info.ts'
import { loadConfig } from '../../src/config/load.ts'
import { createLogger } from '../../src/answers/journal/logger.ts'
import { catalogue } from '../../src/outputs/metrics/catalogue.ts'
import { labelText } from '../../src/outputs/metrics/label-text.ts'
import { render } from '../../src/outputs/metrics/render.ts'
import { webServers } from '../../src/app.ts'
import { viewOf } from '../../src/server/cluster.ts'
import { sources } from '../../src/model/sources.ts'
import { serveParent, type Rendering } from './measured.ts'
import { SyntheticStore } from './synthetic.ts'

const labels = { kafka_cluster: 'payments' }
const partitions = Number(process.argv[2])
const synthetic = new SyntheticStore(partitions)
const loaded = loadConfig(['--web.listen-address=127.0.0.1:0', '--kafka.labels=kafka_cluster=payments'], {})
if (!loaded.ok) throw new Error('no configuration')
const logger = createLogger({ level: 'error', format: 'json' })
const web = webServers(loaded.config, viewOf(loaded.config, synthetic.store, logger, buildInfo), logger)
const { port } = await web.start()
const families = catalogue({ wantsTopic: () => true, offsetsMaxAgeMs: sources.offsets.pace.maxAgeMs, build: buildInfo })

serveParent(port, (order) => {
  if (order === 'move') synthetic.move()
  else if (order === 'change-topics') synthetic.changeTopics()
  else if (order === 'render') return renderOnce()
  else if (order === 'count-series') return countSeries()
  return undefined
})

/** Renders the exposition without the web server and sockets. */
function renderOnce(): Rendering {
  const startedAt = performance.now()
  let longestPieceMs = 0
  let pieceFrom = startedAt
  let bytes = 0
  for (const piece of render(families, synthetic.store.state, labelText(labels))) {
    bytes += piece.length
    const now = performance.now()
    longestPieceMs = Math.max(longestPieceMs, now - pieceFrom)
    pieceFrom = now
  }
  return { ms: performance.now() - startedAt, bytes, longestPieceMs }
}

function countSeries(): number {
  let count = 0
  for (const piece of render(families, synthetic.store.state)) {
    count += piece.toString('latin1').match(/^[^#]/gm)?.length ?? 0
  }
  return count
}
