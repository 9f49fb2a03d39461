/** The overview's CSS. Cards differ too much in height to share a row, except for the nodes and the partitions. */
import { replicaCss } from '../replicas.ts'

const grid = `
@media (min-width: 62rem) {
  .pair { display: flex; align-items: flex-start; column-gap: .75rem }
  #nodes { flex: 7 }
  #affected { flex: 5 }
}
.overview summary { color: var(--link); font-size: .85rem }
.overview .card { margin-bottom: .6rem; padding-block: .6rem }
#groups, #notes, #changes, #history { font-size: .92rem }
#groups ul { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(20rem, 100%), 1fr)); column-gap: 1.5rem; margin: 0; padding: 0; list-style: none }
#groups li:has(div) { grid-column: 1 / -1 }
#timeline [aria-current] { color: var(--text); font-weight: 700; text-decoration: none }
#history p, .lines li { text-wrap: pretty }
#history .strip { margin-bottom: .7rem }
`

const verdict = `
.verdict { border-left: 7px solid var(--state) }
.verdict.ok.at-risk { border-left-color: var(--warning) }
.verdict.critical { background: var(--critical-soft) }
.verdict-head { display: flex; flex-wrap: wrap; align-items: baseline; gap: .2rem .6rem; margin: 0; font-size: .92rem }
.verdict h1 { font-size: 1.35rem }
.verdict h1.long { font-size: 1rem; line-height: 1.2 }
.verdict-links { margin-left: auto }
#steps { margin: .3rem 0; padding-left: 1.5rem; line-height: 1.3 }
#steps ::marker { font-weight: 700 }
.advice { font-weight: 600 }
#steps + .advice { font-weight: 400 }
.lines { margin-top: .5rem; padding-top: .3rem; border-top: 1px solid var(--line); font-size: .88rem }
.lines ul { margin: 0; padding: 0 0 0 1.1rem; list-style: none }
.lines li { margin: .1rem 0 }
.lines .symbol { display: inline-block; width: .85rem; margin-left: -1.1rem }
`

const counts = `
#figures { margin-top: .3rem }
#figures table { max-width: 40rem; font-size: .92rem }
#counts p { margin: .4rem 0 0; font-size: .8rem; line-height: 1.25 }
#counts dl { display: grid; grid-template-columns: repeat(4, minmax(0, 1fr)); gap: .8rem .6rem; margin: 0 }
#counts dl > div { display: flex; flex-direction: column-reverse; justify-content: flex-end }
#counts dt { font-size: .8rem; line-height: 1.2; color: var(--quiet) }
#counts dd { margin: 0; font-size: 1.55rem; line-height: 2rem; font-weight: 700; font-variant-numeric: tabular-nums }
#counts dd small { font-size: .65em; line-height: 1; white-space: nowrap }
#counts dd.unknown { font-size: 1rem; font-weight: 400 }
#counts dd.long { font-size: 1.05rem }
@media (min-width: 62rem) { #counts dl { grid-template-columns: repeat(8, minmax(0, 1fr)) } }
@media (max-width: 46rem) {
  .verdict-head { font-size: .85rem }
  .verdict h1 { font-size: 1.2rem }
  #steps, .advice { font-size: .88rem }
  #counts dl { gap: .5rem .3rem }
  #counts dt { font-size: .72rem }
  #counts dd, #counts dd.unknown { font-size: 1rem; line-height: 1.5rem }
  #counts dd.long { font-size: .85rem }
}
`

const nodes = `
#nodes h3 { margin: .35rem 0 .15rem; font-size: .8rem; font-weight: 600; color: var(--quiet) }
#nodes h3 span { font-weight: 400 }
#nodes .card-head { margin-bottom: -.1rem }
#node-table { margin-top: .3rem }
#node-table table { min-width: 34rem; font-size: .85rem }
.racks, .tiles { display: grid; grid-template-columns: repeat(auto-fit, minmax(12.5rem, 1fr)); gap: .4rem; margin: 0; padding: 0; list-style: none }
.racks { row-gap: 0; margin-top: -.35rem }
.racks > div { display: grid; grid-template-rows: auto 1fr; min-width: 0 }
.tile, .member { min-width: 0; margin: 0; padding: .35rem .6rem; border: 1px solid var(--line); border-radius: 6px; font-size: .82rem; line-height: 1.35 }
.tile { display: flex; flex-direction: column }
.tile p { margin: 0 }
:is(.tile, .member, .cells li):not(.ok) { border-color: var(--state); background: var(--tint) }
.tile-head, .tile-foot, .member { display: flex; flex-wrap: wrap; align-items: baseline; column-gap: .45rem }
.tile-head strong { font-size: .98rem }
.tile-head > span { font-weight: 600 }
.tile strong, .member strong { min-width: 0 }
.member { column-gap: .25rem; padding-inline: .35rem; font-size: .74rem }
.tile .tile-foot { margin-top: auto }
.disk { display: flex; flex: 1; align-items: center; gap: .35rem; white-space: nowrap }
.disk svg { flex: 1; width: 1rem; height: 6px; border-radius: 3px; fill: currentColor }
.disk .track { fill: var(--line) }
.stop { margin-left: auto; color: var(--quiet); white-space: nowrap }
.stop.no { color: var(--text); font-weight: 600 }
.rack-row { display: flex; flex-wrap: wrap; align-items: baseline; column-gap: .5rem; margin-top: .3rem }
#nodes .rack-row h3 { flex: 0 0 6.5rem; min-width: 0; margin: 0; line-height: 1.2 }
.rack-row h3 span { display: block; font-size: .72rem }
.cells { display: flex; flex: 1 1 16rem; flex-wrap: wrap; gap: 2px; margin: 0; padding: 0; list-style: none; font-size: .72rem; font-variant-numeric: tabular-nums }
.cells li { position: relative; min-width: 1.9rem; margin: 0; padding: 0 .15rem; border: 1px solid transparent; border-radius: 3px; background: var(--tint); color: var(--state); text-align: center }
.cells li:not(.ok) { font-weight: 700 }
#nodes :is(.stop-no, .stop-unknown) { border-bottom: 2px solid var(--text); border-radius: 3px 3px 0 0; color: var(--text); font-weight: 700 }
#nodes .stop-unknown { border-bottom-style: dotted }
.stop-legend { display: flex; flex-wrap: wrap; justify-content: flex-end; column-gap: 1rem; margin: .2rem 0 0; font-size: .76rem; color: var(--quiet) }
.stop-legend + h3 { margin-top: 0 }
`

const partitions = `
.partitions { font-size: .86rem; line-height: 1.3; table-layout: fixed }
.partitions col:first-child { width: 47% }
.partitions col:last-child { width: 3.9rem }
.partitions th, .partitions td { padding: .12rem .4rem .12rem 0; border: 0; border-top: 1px solid var(--line) }
.partitions td:last-child { padding-right: 0 }
.partitions .heading th { padding-top: .25rem; border: 0 }
.partitions .loss td, .partitions summary { padding-block: 0; border: 0 }
@media (max-width: 46rem) { .partitions { font-size: .8rem } .partitions col:first-child { width: 50% } .partitions col:last-child { width: 3.3rem } }
.partitions .which { display: inline-block }
.partitions .effect { display: block; font-size: .78rem }
.partitions small { display: inline-block; color: var(--quiet) }
.fault { margin-right: .2rem; font-weight: 600 }
.placement { display: inline-block; margin: 1px .3rem 1px 0 }
`

export const overviewCss = grid + verdict + counts + nodes + partitions + replicaCss
