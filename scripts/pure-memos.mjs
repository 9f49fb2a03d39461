// The lint rule for memoized functions. A closure can read a value that the memo does not compare, and then returns a
// stale result when only that value changes. A top-level function has nothing but its arguments.

const isTopLevel = (scope) => scope.type === 'module' || scope.type === 'global'

export const pureMemos = {
  meta: { type: 'problem', schema: [] },
  create(context) {
    const scopeOf = (node) => context.sourceCode.getScope(node)
    const isTopLevelName = (node) => {
      for (let scope = scopeOf(node); !isTopLevel(scope); scope = scope.upper) {
        if (scope.set.has(node.name)) return false
      }
      return true
    }
    const check = (call, compute) => {
      const isPure = isTopLevel(scopeOf(call)) || (compute?.type === 'Identifier' && isTopLevelName(compute))
      if (!isPure) context.report({ node: call, message: 'Memoize a top-level function, and pass it all its inputs.' })
    }
    let importsDerive = false
    return {
      'ImportSpecifier[imported.name="derive"]': () => (importsDerive = true),
      'CallExpression[callee.name="memoize"]': (call) => check(call, call.arguments[0]),
      'CallExpression[callee.name="derive"]': (call) => importsDerive && check(call, call.arguments[1]),
    }
  },
}
