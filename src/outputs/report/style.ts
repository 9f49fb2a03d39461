/**
 * The colours and the CSS of everything in src/outputs/report. The exporter's pages and `analyze` both include
 * `colourCss` and `reportCss`. No element has a `style` attribute, so a Content-Security-Policy can allow the style
 * sheet by its hash.
 */

/**
 * A state's own variable has a contrast of 4.5:1 as text on `--card`, `--background` and its `-soft` tint. `-fill` is
 * for bars.
 */
export const colourCss = `
:root {
  color-scheme: light dark;
  --text: #1b1f24; --quiet: #566070; --line: #d9dee5; --card: #fff; --background: #f3f4f6; --link: #0b57b8;
  --ok: #17703a; --warning: #855400; --critical: #b3231a; --maintenance: #2456a6; --unknown: #566070;
  --ok-soft: #e6f5eb; --warning-soft: #fff7df; --critical-soft: #fdeeed; --maintenance-soft: #e9f0fc; --unknown-soft: #eef0f3;
  --ok-fill: #8fd0a4; --warning-fill: #f2c94c; --critical-fill: #c5332a; --maintenance-fill: #b4cdf5;
}
@media (prefers-color-scheme: dark) {
  :root {
    --text: #e7ebf0; --quiet: #a0aab8; --line: #333c48; --card: #1b2129; --background: #11151a; --link: #8ab8ff;
    --ok: #74d396; --warning: #f2c35c; --critical: #ff9088; --maintenance: #93b9f7; --unknown: #a0aab8;
    --ok-soft: #17301f; --warning-soft: #342b12; --critical-soft: #3a1d1c; --maintenance-soft: #1b2a44; --unknown-soft: #262d37;
    --ok-fill: #36784d; --warning-fill: #dcb13c; --critical-fill: #cc3a31; --maintenance-fill: #93b4e8;
  }
}
`

/**
 * The track widths, in px, at which labels appear. A bar's label is shown from the first of these widths at which it
 * fits.
 */
export const trackWidths = [240, 320, 440, 600, 800, 1_000] as const

const labelRules = trackWidths
  .map((width) => `@container track (width < ${width}px) { .tl .tl-from-${width} { display: none } }`)
  .join('\n')

const timelineCss = `
.tl { container: timeline / inline-size; margin: 0; font-size: 13px; line-height: 1.25 }
.tl-row { display: grid; grid-template-columns: 160px minmax(0, 1fr); gap: 0 10px; align-items: center; margin: 3px 0 }
.tl-name { text-align: right; color: var(--quiet); overflow-wrap: anywhere }
.tl-affected .tl-name { color: var(--text); font-weight: 600 }
.tl-track { container: track / inline-size }
.tl-track > svg { display: block; width: 100%; height: 20px; border-radius: 3px }
.tl path { fill: none; vector-effect: non-scaling-stroke }
.tl-grid { stroke: var(--line) }
.tl-ok { stroke: var(--ok-fill); stroke-width: 8 }
.tl-unknown { stroke: var(--unknown); stroke-width: 2; stroke-dasharray: 2 3 }
.tl-critical { stroke: var(--critical-fill); stroke-width: 20 }
.tl-warning { stroke: var(--warning-fill); stroke-width: 20 }
.tl-maintenance { stroke: var(--maintenance-fill); stroke-width: 20 }
.tl-warning-edge { stroke: #6b4400; stroke-width: 3; stroke-dasharray: 3 3 }
.tl-maintenance-edge { stroke: #2456a6; stroke-width: 3 }
.tl rect { fill: transparent }
.tl text { font-size: 12px; fill: var(--text); pointer-events: none }
.tl .tl-on-critical { fill: #fff }
.tl .tl-on-warning, .tl .tl-on-maintenance { fill: #14181d }
.tl .tl-on-unknown { paint-order: stroke; stroke: var(--card); stroke-width: 7px; stroke-linejoin: round }
.tl-axis .tl-track { grid-column: -2 }
.tl-axis text { fill: var(--quiet); font-variant-numeric: tabular-nums }
.tl-foot { display: flex; flex-wrap: wrap; gap: 4px 14px; margin: 4px 0 0 170px; color: var(--quiet); font-size: 12px }
.tl-key { white-space: nowrap }
.tl-key svg { width: 20px; height: 14px; margin-right: 5px; vertical-align: -3px; border-radius: 2px }
.tl-foot summary { cursor: pointer; color: var(--link) }
.tl-foot details[open] { flex-basis: 100% }
.tl-foot ul { margin: 4px 0 0; padding-left: 18px; color: var(--text); font-size: 13px; line-height: 1.5; overflow-wrap: anywhere }
${labelRules}
@container track (width < 600px) { .tl .tl-minor { display: none } }
@container timeline (width < 560px) {
  .tl-row { grid-template-columns: minmax(0, 1fr); margin: 5px 0 }
  .tl-name { text-align: left }
  .tl-foot { margin-left: 0 }
}
`

const stripCss = `
.strip { margin: 0 }
.strip ol { display: flex; gap: 2px; align-items: stretch; height: 32px; margin: 0; padding: 0; list-style: none }
.strip li { flex: 1; min-width: 0; margin: 0; display: flex }
.strip li > * { flex: 1; min-width: 0; display: grid; place-content: center; border-radius: 3px; font-size: 11px; text-decoration: none }
.strip .strip-calm { background: var(--ok-fill); margin: 10px 0 }
.strip .strip-unknown { background: var(--unknown); color: var(--card) }
.strip .strip-unrecorded { border-top: 2px dotted var(--unknown); margin: 15px 1px; border-radius: 0 }
.strip .strip-critical { background: var(--critical-fill); color: #fff }
.strip .strip-warning { background: var(--warning-fill); color: #14181d }
.strip .strip-maintenance { background: var(--maintenance-fill); color: #14181d }
.strip figcaption { display: flex; justify-content: space-between; gap: 12px; margin-top: 4px; color: var(--quiet); font-size: 12px }
.strip figcaption span { text-align: center }
.strip figcaption time { white-space: nowrap }
`

const incidentCss = `
.ir { display: grid; grid-template-columns: minmax(0, 1fr); gap: 14px; color: var(--text); font-size: 15px; line-height: 1.45; overflow-wrap: anywhere }
.ir + .ir { margin-top: 40px }
.ir a { color: var(--link) }
.ir p { margin: 6px 0 0 }
.ir-card { background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 14px 16px; min-width: 0 }
.ir-columns { display: flex; flex-wrap: wrap; align-items: flex-start; gap: 14px }
.ir-columns > * { flex: 2 1 300px }
.ir-columns > :first-child { flex: 3 1 460px }
.ir-stack { display: grid; grid-template-columns: minmax(0, 1fr); gap: 14px; min-width: 0 }
.ir-critical { --state: var(--critical) } .ir-warning { --state: var(--warning) } .ir-ok { --state: var(--ok) }
.ir-maintenance { --state: var(--maintenance) } .ir-unknown { --state: var(--unknown) }
.ir-head { border-left: 6px solid var(--state) }
.ir .ir-title { margin: 6px 0; font-size: 23px; line-height: 1.25 }
.ir .ir-heading { margin: 0 0 8px; color: var(--quiet); font-size: 12px; font-weight: 700; letter-spacing: .04em; text-transform: uppercase }
.ir-badge { display: inline-block; padding: 1px 9px; border-radius: 10px; background: var(--state); color: var(--card); font-size: 12px; font-weight: 700; white-space: nowrap }
.ir-badge[data-symbol]::before { content: attr(data-symbol) / ""; margin-right: 5px }
.ir-badge.ir-warning { background: var(--warning-soft); color: var(--warning); box-shadow: inset 0 0 0 1px var(--warning-fill) }
.ir-badge.ir-maintenance { background: var(--maintenance-soft); color: var(--maintenance); box-shadow: inset 0 0 0 1px var(--maintenance-fill) }
.ir-period { display: inline-block }
.ir-head > p, .ir-figures p { font-size: 14px }
.ir .ir-opening { margin-bottom: 10px; padding-bottom: 10px; border-bottom: 1px solid var(--line); font-size: 16px }
.ir-open { background: none; color: var(--text); box-shadow: inset 0 0 0 1px var(--text) }
.ir-quiet { color: var(--quiet); font-size: 13px; font-weight: 400 }
.ir-links { display: flex; flex-wrap: wrap; gap: 4px 18px; font-size: 14px }
.ir-copy { padding: 0; border: 0; background: none; color: var(--link); font: inherit; text-decoration: underline; cursor: pointer }
@media (scripting: none) { .ir-copy { display: none } }
.ir-figures { margin: 10px 0; padding: 10px 0; border-block: 1px solid var(--line) }
.ir-figures dl { --state: var(--text); display: grid; grid-template-columns: repeat(4, minmax(0, 1fr)); gap: 8px 14px; margin: 0 }
.ir-figures dl div { display: flex; flex-direction: column-reverse }
.ir-figures dt, .ir-figures small { font-size: 13px }
.ir-figures dd { margin: 0; color: var(--state); font-size: 26px; font-weight: 700; line-height: 1.25 }
.ir table { width: 100%; border-collapse: collapse; font-size: 14px }
.ir th, .ir td { width: auto; padding: 5px 12px 5px 0; border: 0; border-top: 1px solid var(--line); text-align: left; vertical-align: top; font-weight: 400 }
.ir thead th { border: 0; color: var(--quiet); font-size: 12px; overflow-wrap: normal; vertical-align: bottom }
.ir .ir-number { padding: 5px 0 5px 10px; text-align: right; font-variant-numeric: tabular-nums; overflow-wrap: normal }
.ir-amount, .nowrap { white-space: nowrap }
.ir ul { margin: 0; padding-left: 18px }
.ir .ir-rows { margin: 0; padding: 0; list-style: none; font-size: 14px }
.ir-rows > li { display: grid; gap: 0 12px; margin: 0; padding: 5px 0; border-top: 1px solid var(--line) }
.ir-rows > li:first-child { border-top: 0 }
.ir-rows time { font-variant-numeric: tabular-nums }
.ir-events > li { grid-template-columns: 7.2em 6.5em 10.5em minmax(0, 1fr); align-items: baseline }
.ir-events > .ir-omitted { display: block }
.ir-source { font-weight: 600; color: var(--state, var(--text)) }
.ir-list > li { grid-template-columns: 13.5em 13em minmax(0, 1fr) 14em; padding: 9px 10px; align-items: baseline }
.ir-outage { background: var(--critical-soft); box-shadow: inset 3px 0 var(--critical-fill) }
.ir-outage b { color: var(--critical) }
.ir-availability table { margin-top: 8px }
.ir-availability .ir-figures dl { grid-template-columns: repeat(auto-fit, minmax(140px, 1fr)) }
.ir-availability td:nth-child(2) { font-weight: 700 }
.ir-list a { font-weight: 600 }
.ir-list > li > :last-child { text-align: right }
.ir-fold { font-weight: 400 }
.ir-fold summary { cursor: pointer; color: var(--link); font-size: 13px }
.ir-fold pre { margin: 4px 0; padding: 8px; border-radius: 4px; background: var(--background); font-size: 12px; white-space: pre-wrap }
@media (max-width: 760px) {
  .ir-card { padding: 12px }
  .ir .ir-title, .ir-figures dd { font-size: 20px }
  .ir-figures dl { grid-template-columns: repeat(2, minmax(0, 1fr)) }
  .ir-rows > li { display: flex; flex-wrap: wrap; gap: 2px 10px }
  .ir-rows .ir-what { flex-basis: 100%; min-width: 0 }
  .ir-badges { order: -1 }
  .ir-list time { color: var(--quiet); font-size: 12px }
  .ir-wide tr { display: grid; grid-template-columns: 3fr 3fr 2fr; border-top: 1px solid var(--line) }
  .ir-wide thead tr { border: 0 }
  .ir .ir-wide tr > * { border: 0 }
  .ir .ir-wide tr > :first-child { grid-column: 1 / -1; padding-bottom: 0 }
  .ir .ir-wide tbody th { font-weight: 600 }
  .ir-list > li > :last-child { display: flex; flex-wrap: wrap; gap: 0 6px; align-items: baseline }
  .ir-availability .ir-wide tr { grid-template-columns: repeat(3, minmax(0, 1fr)); font-size: 12px }
  .ir .ir-availability .ir-number { padding-left: 0; text-align: left }
  .ir-availability thead { display: none }
  .ir-availability .ir-number { align-self: end }
  .ir-availability .ir-number::before { content: attr(data-label); display: block; color: var(--quiet); font-weight: 400 }
}
@media print { .ir-fold::details-content { content-visibility: visible } .ir-links { display: none } .ir, .tl, .strip { print-color-adjust: exact } }
`

/** For the timeline, the strip, an incident and the list of incidents. Needs `colourCss`. */
export const reportCss = timelineCss + stripCss + incidentCss
