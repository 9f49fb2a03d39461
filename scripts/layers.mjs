// The ESLint rule for the layers of src/: data flows one way, and a layer may import only from earlier layers. The rule
// resolves paths, so it also covers `import()` and subfolders. A folder that is missing from the table may import
// nothing, and no file may import from outside src/. It also keeps test/ and bench/ apart: what both need is in testbed/.
import { dirname, join, relative, resolve, sep } from 'node:path'

const root = join(import.meta.dirname, '..')
const source = join(root, 'src')

const judged = ['verdicts/', 'alert-lifecycle/', 'incidents/', 'advice/']
const answers = ['may-stop/', 'risks/']
const protocols = ['net/', 'kafka/', 'zookeeper/', 'logs/']

/** By folder or file, what it may import besides itself and model/. The longest matching key applies. */
const mayImport = {
  'model/': [],
  // Options name alerts, and those are columns of the table of faults.
  'config/': ['verdicts/faults/alerts.ts'],
  'net/': [],
  'kafka/': ['net/'],
  'zookeeper/': ['net/'],
  'kubernetes/': ['net/'],
  // The file follower and the line parser are independent. sources/logs.ts connects them.
  'logs/follow/': ['net/'],
  'logs/rules/': [],
  'logs/parse/': ['logs/rules/'],
  'sources/': protocols,
  // Only this file maps the configuration to sources. The sources themselves do not depend on config/.
  'sources/create.ts': ['sources/', ...protocols, 'config/'],
  'verdicts/': [],
  'alert-lifecycle/': ['verdicts/'],
  'incidents/': ['verdicts/', 'alert-lifecycle/'],
  'advice/': ['verdicts/'],
  // The state file reuses the log follower's atomic file replacement, and net/'s deadlines for a slow disk.
  'state/': [...judged, 'sources/', 'logs/follow/', 'net/'],
  'journal/': [...judged, 'state/'],
  'may-stop/': [...judged, 'state/', 'journal/'],
  'risks/': ['verdicts/', 'advice/commands.ts', 'advice/sentences.ts', 'advice/certificate-text.ts', 'state/'],
  'metrics/': [...judged, 'state/', 'may-stop/may-stop.ts', 'status/verdict.ts', 'alerts/'],
  'status/': [...judged, ...answers, 'state/', 'journal/'],
  'failover-test/': [...judged, 'state/', 'may-stop/', 'status/'],
  'alerts/': [...judged, 'state/', 'status/', 'config/', 'net/'],
  'rules/': ['verdicts/faults/', 'alerts/alert-text.ts', 'advice/alert-cautions.ts', 'alert-lifecycle/held.ts'],
  // Renders model/incident.ts for both the web server and analyze, so it depends on neither.
  'report/': [],
  // The kinds of cause are enumerated values of the public JSON.
  'report/json.ts': ['report/', 'incidents/cause-kinds.ts'],
  'web/': [
    ...answers,
    'status/',
    'advice/sentences.ts',
    'verdicts/what-if/tolerance.ts',
    'failover-test/',
    'report/',
    'net/event-loop.ts',
  ],
  // The contract names the type of the state, which the views pass on to status/.
  'web/contract.ts': ['web/', ...answers, 'status/', 'failover-test/', 'state/store.ts'],
  // analyze is not part of the running exporter, but it parses the exporter's log and shares the wording of exit
  // causes.
  'analyze/': ['logs/parse/', 'logs/rules/', 'verdicts/', 'incidents/', 'journal/', 'report/'],
  'cluster/': ['verdicts/', 'config/', 'net/', 'kubernetes/', 'sources/', 'state/'],
  'cluster.ts': [
    ...judged,
    ...answers,
    ...['cluster/', 'net/disk-slots.ts'],
    ...['config/', 'sources/', 'state/', 'metrics/', 'journal/', 'status/', 'failover-test/', 'alerts/'],
    'web/contract.ts',
  ],
  'fleet.ts': [
    'cluster.ts',
    'config/',
    'journal/',
    'metrics/',
    'net/',
    'may-stop/shared-turns.ts',
    'web/fleet-contract.ts',
  ],
  'reload/': ['config/', 'journal/', 'net/', 'web/fleet-contract.ts'],
  'app.ts': ['cluster.ts', 'kubernetes/pods.ts', 'fleet.ts', 'reload/', 'config/', 'journal/', 'metrics/', 'web/'],
  'check/': [...judged, 'risks/', 'cluster/', 'config/', 'net/', 'state/', 'status/', 'report/markdown-text.ts'],
  'cli/': [
    'app.ts',
    'check/',
    'reload/',
    'config/',
    'net/',
    'journal/',
    ...answers,
    'status/',
    'failover-test/',
    'alerts/',
    'rules/',
    'report/',
  ],
  'main.ts': ['cli/', 'config/', 'analyze/'],
}

const inSource = (path) => relative(source, path).replaceAll(sep, '/')

const inRoot = (path) => relative(root, path).replaceAll(sep, '/')

/** By folder outside src/, what it must not import. The first matching key applies. */
const mustNotImport = {
  'testbed/': ['test/', 'bench/'],
  'bench/': ['test/'],
  'test/bench/': [],
  'test/': ['bench/'],
}

function machineryProblem(folder, file, specifier) {
  if (!specifier.startsWith('.')) return undefined
  const target = inRoot(resolve(dirname(file), specifier))
  if (!mustNotImport[folder].some((prefix) => target.startsWith(prefix))) return undefined
  return `${folder} must not import ${target}; move shared code to testbed/ (scripts/layers.mjs)`
}

/** Returns why `file` must not import `specifier`, or undefined if the import is allowed. */
export function importProblem(file, specifier) {
  const folder = Object.keys(mustNotImport).find((key) => inRoot(file).startsWith(key))
  if (folder !== undefined) return machineryProblem(folder, file, specifier)
  const path = inSource(file)
  const [layer] = Object.keys(mayImport)
    .filter((key) => path.startsWith(key))
    .sort((a, b) => b.length - a.length)
  if (layer === undefined) return `src/${path} is in no layer: add its folder to scripts/layers.mjs`
  if (!specifier.startsWith('.')) return undefined
  const target = inSource(resolve(dirname(file), specifier))
  const allowed = [layer, 'model/', ...mayImport[layer]]
  if (allowed.some((prefix) => target.startsWith(prefix))) return undefined
  return `${layer} must not import ${target}; it may import ${allowed.join(', ')} (scripts/layers.mjs)`
}

export const layers = {
  meta: { type: 'problem', schema: [] },
  create(context) {
    const check = (node) => {
      if (typeof node.source?.value !== 'string') return
      const message = importProblem(context.filename, node.source.value)
      if (message !== undefined) context.report({ node, message })
    }
    return {
      ImportDeclaration: check,
      ImportExpression: check,
      ExportAllDeclaration: check,
      ExportNamedDeclaration: check,
    }
  },
}
