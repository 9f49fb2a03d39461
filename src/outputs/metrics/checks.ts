/** The families that the checks declare. */
import { checkSeries } from '../../checks/all.ts'
import { aggregation, columnGauge, gauge, type Family } from './family.ts'
import type { TopicLabels } from './labels.ts'
import { labelText } from './label-text.ts'

export function checkFamilies(topicLabels: TopicLabels, wantsTopic: (topic: string) => boolean): readonly Family[] {
  return checkSeries.map((series) => {
    const help = `${series.help} ${aggregation[series.aggregate]}`
    if ('perTopic' in series) {
      return columnGauge(series.name, help, ['topic'], (state) => {
        const found = series.perTopic(state)
        return found && { labels: topicLabels.of(found.layout).topics, value: found.value }
      })
    }
    return gauge(series.name, help, series.labels, (state) => {
      // A map, because a repeated series is invalid in an exposition.
      const values = new Map<string, number>()
      for (const { labels = {}, value } of series.samples(state, wantsTopic))
        if (value !== undefined) values.set(labelText(labels), value)
      return [...values].map(([labels, value]) => ({ labels, value }))
    })
  })
}
