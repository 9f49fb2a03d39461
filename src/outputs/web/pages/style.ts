/** The style sheet that all pages share: the frame, cards, tables, badges and the look of a page that is out of date. */
import { colourCss, reportCss } from '../../report/style.ts'
import { copyCss } from './copy.ts'
import { staleAfterSeconds } from './refresh.ts'

const elements = `
:root { --bar: #1b1e23; --on-bar: #f3f4f6 }
@media (prefers-color-scheme: dark) { :root { --bar: #000 } }
* { box-sizing: border-box }
body { margin: 0; background: var(--background); color: var(--text); font: 15px/1.4 system-ui, sans-serif; overflow-wrap: break-word }
main, footer { max-width: 100rem; margin: 0 auto; padding: .75rem 1.5rem }
main:focus { outline: none }
h1 { font-size: 1.5rem; line-height: 1.25; margin: .4rem 0 }
h2 { font-size: 1.1rem; margin: 1.2rem 0 .3rem }
p { margin: .4rem 0 }
ul, ol { margin: .3rem 0; padding-left: 1.3rem }
li { margin: .2rem 0 }
a { color: var(--link) }
:focus-visible { outline: 2px solid var(--link); outline-offset: 2px }
summary { cursor: pointer }
code { font: .88em ui-monospace, monospace; background: var(--background); border-radius: 4px; padding: .05em .25em }
pre { overflow-x: auto; background: var(--background); border-radius: 6px; padding: .6rem }
pre code { padding: 0 }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums }
th, td { text-align: left; vertical-align: baseline; font-weight: inherit; padding: .3rem .8rem .3rem 0; border-bottom: 1px solid var(--line) }
thead th { color: var(--quiet); font-size: .85rem }
`

const components = `
.card { background: var(--card); border: 1px solid var(--line); border-radius: 10px; padding: .75rem 1rem; margin: 0 0 .75rem; min-width: 0 }
.card > h2:first-child, .card-head h2 { margin: 0 0 .4rem; font-size: .8rem; letter-spacing: .04em; text-transform: uppercase; color: var(--quiet) }
.card-head { display: flex; flex-wrap: wrap; justify-content: space-between; align-items: baseline; column-gap: 1rem }
.card-head p { margin: 0 0 .4rem; font-size: .82rem; color: var(--quiet) }
.wide { overflow-x: auto }
.pager { display: grid; grid-template-columns: 1fr auto 1fr; align-items: baseline; gap: .6rem }
.pager span { display: flex; flex-wrap: wrap; column-gap: .8rem }
.pager span:last-child { justify-content: flex-end }
.pager a { padding: .3rem 0 }
.number { text-align: right }
.quiet { color: var(--quiet) }
.ok { --state: var(--ok); --tint: var(--ok-soft) }
.warning { --state: var(--warning); --tint: var(--warning-soft) }
.critical { --state: var(--critical); --tint: var(--critical-soft) }
.maintenance { --state: var(--maintenance); --tint: var(--maintenance-soft) }
.unknown { --state: var(--unknown); --tint: var(--unknown-soft) }
:where(span, td, strong, p, dd):where(.ok, .warning, .critical, .maintenance, .unknown) { color: var(--state) }
.badge { display: inline-block; padding: .1rem .6rem; border-radius: 1rem; background: var(--state); color: var(--card); font-size: .78rem; font-weight: 700; letter-spacing: .03em; text-transform: uppercase; white-space: nowrap }
.to-runbook { font-size: .82rem; font-weight: 400 }
.symbol { font-weight: 700 }
.unseen { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); white-space: nowrap }
`

/**
 * The header sticks only on a screen that is wide enough for it to have at most two lines. `--covered` is the most that
 * sticks to the top, and a link's target or a focused element is scrolled to below that.
 *
 * On a phone the search field shares a line with the last links, so that the verdict stays high on the screen. Its type
 * has 16 px, because Safari zooms in on a field with smaller type.
 */
const frame = `
body { --covered: .75rem }
body.stale { --covered: 9rem }
#header { display: contents }
#stale { position: sticky; top: 0; z-index: 1 }
@media (min-width: 75rem) {
  body { --covered: 5.5rem }
  #header { display: block; position: sticky; top: 0; z-index: 1 }
}
.bar { display: flex; flex-wrap: wrap; align-items: baseline; column-gap: 1.5rem; padding: 0 max(1.5rem, 50% - 48.5rem); background: var(--bar); color: var(--on-bar) }
.bar .cluster { min-width: 0; max-width: 100%; padding: .55rem 0 }
.bar nav { display: flex; flex-wrap: wrap; column-gap: 1.2rem }
.bar a { color: inherit; text-decoration: none; padding: .55rem 0 .4rem; border-bottom: 3px solid transparent }
.bar .cluster a { padding: 0; border: 0; text-decoration: underline }
.bar .cluster strong + a { margin-left: .3rem; font-size: .75rem }
#unnamed { flex-basis: 100%; overflow-wrap: anywhere }
#unnamed code { display: inline-block }
#unnamed:target { color: var(--text); font-weight: 600 }
.bar a:hover, .bar a[aria-current] { border-color: currentColor }
.bar a.badge { padding: .1rem .6rem; border: 0; color: var(--card) }
.bar a:focus-visible { outline-color: var(--on-bar); outline-offset: -2px }
#search { display: flex; flex: 1 1 11rem; max-width: 19rem; margin: .3rem 0 .3rem auto }
#search :is(input, button) { height: 1.85rem; padding: 0 .6rem; border: 1px solid #7b828c; background: #33383f; color: var(--on-bar); font: inherit; font-size: .88rem }
#search input { flex: 1; width: 0; border-radius: 6px 0 0 6px; appearance: none; text-overflow: ellipsis }
#search input::placeholder { color: #c4c9d1; opacity: 1 }
#search button { border-left: 0; border-radius: 0 6px 6px 0; cursor: pointer }
#search :focus-visible { outline-color: var(--on-bar); outline-offset: -2px }
.now { margin: 0; font-size: .85rem; font-variant-numeric: tabular-nums }
.skip { position: absolute; left: .5rem; top: -3rem; padding: .4rem .8rem; background: var(--card) }
.skip:focus { top: .2rem }
main, :is(main, footer) * { scroll-margin-top: var(--covered) }
footer { padding-top: 0; font-size: .85rem; color: var(--quiet) }
footer nav a { display: inline-block; margin-right: 1rem; padding: .25rem 0 }
@media (max-width: 46rem) {
  main, footer { padding-inline: .6rem }
  h1 { font-size: 1.25rem }
  .card { padding-inline: .75rem }
  .bar { padding: 0 .75rem; column-gap: .5rem }
  .bar .cluster { padding-bottom: 0 }
  .bar::before { content: ""; order: 1; flex-basis: 100% }
  .bar nav { display: contents; font-size: .88rem }
  .bar nav a { order: 1; margin-right: .25rem }
  .bar a { padding: .3rem 0 .1rem }
  .now { margin-left: auto }
  #search { order: 2; flex-basis: 9rem; max-width: none; margin: .15rem 0 .25rem }
  #search input { font-size: 16px }
}
`

/** See refresh.ts. The animations start with the page, and end in the same look as the script's class `stale`. */
const outOfDate = `
#stale { margin: 0; padding: 0 1.5rem; max-height: 0; overflow: hidden; visibility: hidden; background: #ffd24d; color: #1c1e21; font-size: 1.05rem }
@keyframes warn { to { padding-block: .8rem; max-height: 20rem; visibility: visible } }
@keyframes fade { to { filter: grayscale(1); opacity: .6 } }
.live #stale { animation: warn 0s ${staleAfterSeconds}s forwards }
.live main, .live .now { animation: fade 0s ${staleAfterSeconds}s forwards }
.stale #stale, .stale main, .stale .now { animation-delay: 0s }
`

export const baseCss = colourCss + elements + components + frame + reportCss + copyCss + outOfDate
