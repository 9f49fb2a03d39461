/** The style sheet of the fleet page: a table on a laptop, and a block for each cluster on a narrow screen. */
export const fleetCss = `
.fleet { padding: .5rem 0 0; overflow: clip }
.fleet .card-head { padding: 0 1rem }
.fleet h1 { font-size: 1.25rem }
.fleet .legend { container: none; display: flex; flex-wrap: wrap; gap: .2rem .9rem }
.fleet :is(th, td) { padding: .4rem 1rem .4rem 0 }
.fleet :is(th, td):first-child { padding-left: 1rem }
.fleet tbody tr:last-child > * { border-bottom: 0 }
.fleet thead th { white-space: nowrap }
.fleet tr:is(.critical, .warning, .unknown) { background: var(--tint) }
.fleet tbody th { font-weight: 700 }
.fleet tbody th a { display: inline-block; width: max-content; max-width: 15rem; overflow-wrap: anywhere }
.fleet .what { width: 100%; overflow-wrap: anywhere }
.fleet tr.ok .what { color: var(--quiet) }
.fleet .since { display: block; font-size: .85rem; color: var(--quiet) }
.fleet .figure { white-space: nowrap }
.fleet .figure :is(.critical, .warning) { font-weight: 700 }
.fleet .axis { display: flex; justify-content: space-between }
.fleet .day { container: none; font-size: inherit }
.fleet .day svg { display: inline-block; vertical-align: middle; width: 18vw; max-width: 22rem; height: 20px }
@media (max-width: 68rem) {
  .fleet .card-head { padding: 0 .75rem }
  .fleet h1 { font-size: 1.05rem }
  .fleet thead { display: none }
  .fleet :is(table, tbody) { display: block }
  .fleet tbody tr { display: flex; flex-wrap: wrap; align-items: baseline; gap: .2rem .7rem; padding: .55rem .75rem; border-top: 1px solid var(--line) }
  .fleet #clusters :is(th, td) { padding: 0; border: 0 }
  .fleet tbody th a { padding: .15rem 0; max-width: 80vw }
  .fleet .figure { font-size: .85rem }
  .fleet .figure::before { content: attr(data-label) " "; color: var(--quiet) }
  .fleet .day { display: flex; align-items: center; gap: .5rem; width: 100% }
  .fleet .day::before { content: "24 h"; flex: none; font-size: .85rem; color: var(--quiet) }
  .fleet .day svg { flex: 1; width: 0; max-width: none }
}
`
