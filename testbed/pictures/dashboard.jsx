/**
 * Renders a dashboard with Grafana's React components, without a Grafana server. `dashboards.ts` bundles this file and
 * calls `draw` in the browser. It uses `require`, because the ES module build of these packages needs Grafana's own
 * bundler.
 */
const {
  createTheme,
  dateTime,
  FieldType,
  getDisplayProcessor,
  getFieldDisplayName,
  getFieldMatcher,
  reduceField,
  standardTransformers,
  standardTransformersRegistry,
  ThemeContext,
  toDataFrame,
  transformDataFrame,
} = require('@grafana/data')
const { BigValue, GlobalStyles, PanelChrome, Table, TimeSeries, VizRepeater } = require('@grafana/ui')
const { useEffect, useState } = require('react')
const { createRoot } = require('react-dom/client')
const { firstValueFrom } = require('rxjs')

const theme = createTheme({ colors: { mode: 'dark' } })
const rowHeight = 38
const margin = 8
const transformers = Object.values(standardTransformers).map((transformation) => [transformation.id, transformation])
standardTransformersRegistry.setInit(() =>
  [...new Map(transformers)].map(([id, transformation]) => ({
    id,
    name: id,
    transformation: async () => transformation,
    editor: () => null,
  })),
)

/** Replaces the variables in a query, with every dashboard variable set to "All". */
function filledIn(expression, { from, to, step }) {
  return expression
    .replaceAll('$__rate_interval', `${4 * step}s`)
    .replaceAll('$__range', `${to - from}s`)
    .replaceAll(/\$[a-z_]+/g, '.*')
}

/** Queries Prometheus and converts the result to data frames, as Grafana's data source does. */
async function framesOf({ expr, format, instant, legendFormat, refId }, isOnly, time) {
  const { from: start, to: end, step } = time
  const when = instant ? { time: end } : { start, end, step }
  const path = `/api/v1/query${instant ? '' : '_range'}?${new URLSearchParams({ query: filledIn(expr, time), ...when })}`
  const { data, error } = JSON.parse(await window.ask(time.prometheus + path))
  if (data === undefined) throw new Error(`${expr}: ${error}`)
  const series = data.result.map(({ metric, value, values = [value] }) => ({ metric, values }))
  const times = (values) => values.map(([seconds]) => seconds * 1_000)
  const numbers = (values) => values.map(([, number]) => (number === null ? null : Number(number)))
  if (format === 'table') {
    const labels = [...new Set(series.flatMap(({ metric }) => Object.keys(metric)))].sort()
    const newest = series.map(({ values }) => values.at(-1))
    const column = (name) => ({ name, type: FieldType.string, values: series.map(({ metric }) => metric[name]) })
    const fields = [
      { name: 'Time', type: FieldType.time, values: times(newest) },
      ...labels.map(column),
      { name: isOnly ? 'Value' : `Value #${refId}`, type: FieldType.number, values: numbers(newest) },
    ]
    return [toDataFrame({ refId, fields })]
  }
  const steps = instant ? [] : Array.from({ length: Math.floor((end - start) / step) + 1 }, (_, i) => start + i * step)
  return series.map(({ metric, values: points }) => {
    // The graph component draws a gap only where a value is null.
    const known = new Map(points)
    const values = instant ? points : steps.map((seconds) => [seconds, known.get(seconds) ?? null])
    const name = legendFormat.replaceAll(/\{\{(\w+)\}\}/g, (_, label) => metric[label] ?? '').trim()
    const config = { displayNameFromDS: name === '' ? ' ' : name }
    const fields = [
      { name: 'Time', type: FieldType.time, values: times(values) },
      { name: 'Value', type: FieldType.number, labels: metric, values: numbers(values), config },
    ]
    return toDataFrame({ refId, fields })
  })
}

/** Applies the panel's field defaults and overrides. */
function configured(frames, { type, fieldConfig: { defaults, overrides = [] } }) {
  let seriesIndex = 0
  const color = { mode: type === 'timeseries' ? 'palette-classic' : 'thresholds' }
  return frames.map((frame) => {
    const fields = frame.fields.map((plain) => {
      const config = structuredClone({ color, ...defaults, custom: { ...defaults.custom }, ...plain.config })
      for (const { matcher, properties } of overrides) {
        if (!getFieldMatcher(matcher)(plain, frame, frames)) continue
        for (const { id, value } of properties) {
          if (id.startsWith('custom.')) config.custom[id.slice('custom.'.length)] = value
          else config[id] = value
        }
      }
      const state = { ...plain.state, seriesIndex: plain.type === FieldType.number ? seriesIndex++ : 0 }
      const field = { ...plain, config, state }
      return { ...field, display: getDisplayProcessor({ field, theme, timeZone: 'utc' }) }
    })
    return { ...frame, fields }
  })
}

const seriesOf = (frames) =>
  frames.flatMap((frame) =>
    frame.fields
      .filter(({ type }) => type === FieldType.number)
      .map((field) => ({ field, times: frame.fields[0].values, name: getFieldDisplayName(field, frame, frames) })),
  )

function Stat({ frames, panel, width, height }) {
  const { defaults } = panel.fieldConfig
  const { colorMode, graphMode, textMode } = panel.options
  const series = seriesOf(frames)
  const nothing = getDisplayProcessor({ field: { type: FieldType.number, config: defaults }, theme })(null)
  const values = series.map(({ field, name }) => ({
    ...field.display(reduceField({ field, reducers: ['lastNotNull'] }).lastNotNull),
    title: name,
  }))
  return (
    <VizRepeater
      {...{ width, height, autoGrid: true, itemSpacing: 3, orientation: 'auto', source: frames, renderCounter: 0 }}
      getValues={() => (values.length === 0 ? [nothing] : values)}
      renderValue={({ value, width, height, count }) => (
        <BigValue {...{ value, width, height, count, theme, colorMode, graphMode, textMode, justifyMode: 'auto' }} />
      )}
    />
  )
}

/** A simple replacement for the state timeline panel, which Grafana does not publish as a component. */
function StateTimeline({ frames, width, height, time: { from, to, step } }) {
  const rows = seriesOf(frames)
  const left = Math.min(width / 2, 20 + 7 * Math.max(...rows.map(({ name }) => name.length)))
  const each = Math.min(40, height / rows.length)
  const x = (seconds) => left + ((seconds - from) / (to - from)) * (width - left)
  return (
    <svg width={width} height={height} fontSize={12}>
      {rows.map(({ name, field, times }, row) => (
        <g key={name} transform={`translate(0 ${row * each})`}>
          <text x={left - 8} y={each / 2 + 4} textAnchor="end" fill={theme.colors.text.primary}>
            {name}
          </text>
          {times.map((ms, index) => {
            if (field.values[index] === null) return null
            const at = x(ms / 1_000)
            const fill = field.display(field.values[index]).color
            return (
              <rect key={ms} x={at} width={x(ms / 1_000 + step) - at + 0.5} y={2} height={each * 0.8} fill={fill} />
            )
          })}
        </g>
      ))}
    </svg>
  )
}

function Content({ frames, panel, width, height, time }) {
  const { noValue } = panel.fieldConfig.defaults
  if (panel.type === 'stat') return <Stat {...{ frames, panel, width, height }} />
  if (frames.every(({ length }) => length === 0)) return <p style={{ textAlign: 'center' }}>{noValue}</p>
  if (panel.type === 'table')
    return <Table data={frames[0]} initialSortBy={panel.options.sortBy} {...{ width, height }} />
  if (panel.type === 'state-timeline') return <StateTimeline {...{ frames, width, height, time }} />
  const [from, to] = [dateTime(time.from * 1_000), dateTime(time.to * 1_000)]
  const timeRange = { from, to, raw: { from, to } }
  return <TimeSeries {...{ frames, width, height, timeRange }} legend={panel.options.legend} timeZone="utc" />
}

function Panel({ panel, column, time, onDrawn }) {
  const [frames, setFrames] = useState()
  useEffect(() => {
    const load = async () => {
      const { targets, transformations = [] } = panel
      const asked = targets.map((target) => framesOf(target, targets.length === 1, time))
      const raw = (await Promise.all(asked)).flat()
      const changed =
        transformations.length === 0 ? raw : await firstValueFrom(transformDataFrame(transformations, raw))
      setFrames(configured(changed, panel))
      onDrawn()
    }
    load().catch(onDrawn)
  }, [])
  const { title, description, gridPos } = panel
  const size = { width: gridPos.w * column - margin, height: gridPos.h * rowHeight - margin }
  return (
    <PanelChrome {...{ title, description, ...size }}>
      {(width, height) => frames && <Content {...{ frames, panel, width, height, time }} />}
    </PanelChrome>
  )
}

let shown

/** Resolves when all panels have their data. Rejects with Prometheus' error if a query fails. */
window.draw = ({ panels }, width, time) =>
  new Promise((resolve, reject) => {
    let waiting = panels.filter(({ type }) => type !== 'row').length
    const onDrawn = (error) => {
      if (error !== undefined) reject(error)
      if (--waiting === 0) resolve()
    }
    shown?.unmount()
    shown = createRoot(document.querySelector('main'))
    const column = (width - margin) / 24
    const height = Math.max(...panels.map(({ gridPos }) => gridPos.y + gridPos.h)) * rowHeight + margin
    shown.render(
      <ThemeContext.Provider value={theme}>
        <GlobalStyles />
        <div style={{ position: 'relative', height, background: theme.colors.background.canvas }}>
          {panels.map((panel) => {
            const { x, y } = panel.gridPos
            const place = { position: 'absolute', left: margin + x * column, top: margin + y * rowHeight }
            const row = <h4 style={{ color: theme.colors.text.primary, margin }}>{panel.title}</h4>
            return (
              <div key={panel.id} style={place}>
                {panel.type === 'row' ? row : <Panel {...{ panel, column, time, onDrawn }} />}
              </div>
            )
          })}
        </div>
      </ThemeContext.Provider>,
    )
  })

/** The texts that overflow their element. */
window.cutOff = () =>
  [...document.querySelectorAll('*')]
    .filter((element) => element.children.length === 0 && element.scrollWidth > element.clientWidth + 1)
    .filter((element) => getComputedStyle(element).overflowX === 'hidden')
    .map(({ textContent }) => textContent)
