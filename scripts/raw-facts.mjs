// The lint rule that keeps raw facts (`view`) and memory (`history`) inside the engine. Code outside reads the model:
// the judgement, and the queries in src/engine/. It would otherwise work out answers of its own, which then disagree.
// The rule goes by the two property names, so outside the engine they must not be used for anything else.
import { join, relative, sep } from 'node:path'

const source = join(import.meta.dirname, '..', 'src')

/** The code that receives the store's state. Other code cannot import its type (scripts/layers.mjs). */
const readers = [
  'engine/tracking/alert-lifecycle/',
  'wording/',
  'answers/',
  'outputs/',
  'server/cluster.ts',
  'commands/check/',
]
/** These save and restore the history, or read facts to decide how to connect. They answer no question. */
const exempt = ['outputs/state-file/', 'answers/turns/', 'commands/check/find-zookeeper.ts']

/** Returns why `file` must not read the property `name`, or undefined if it may. */
export function readProblem(file, name) {
  const path = relative(source, file).replaceAll(sep, '/')
  const isIn = (prefixes) => prefixes.some((prefix) => path.startsWith(prefix))
  if (!isIn(readers) || isIn(exempt)) return undefined
  if (name === 'history') return 'Only the engine reads the history. Read the judgement, or add a query to src/engine/.'
  // A metric family may export a fact as it is.
  if (name !== 'view' || isIn(['outputs/metrics/'])) return undefined
  return 'Only the engine reads raw facts. Read the judgement, or add a query to src/engine/.'
}

export const rawFacts = {
  meta: { type: 'problem', schema: [] },
  create(context) {
    const check = (node, isComputed) => {
      const name = isComputed || node.type === 'Literal' ? node.value : node.name
      const message = readProblem(context.filename, name)
      if (message !== undefined) context.report({ node, message })
    }
    return {
      MemberExpression: ({ property, computed }) => check(property, computed),
      'ObjectPattern > Property': ({ key, computed }) => check(key, computed),
    }
  },
}
