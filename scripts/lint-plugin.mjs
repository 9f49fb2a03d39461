// The project's own lint rules, which .oxlintrc.json enables.
import { layers } from './layers.mjs'
import { pureMemos } from './pure-memos.mjs'
import { rawFacts } from './raw-facts.mjs'

export default { meta: { name: 'layout' }, rules: { layers, 'raw-facts': rawFacts, 'pure-memos': pureMemos } }
