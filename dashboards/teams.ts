/** The filter by the label `team`, which entries of `group.limits` give to consumer groups. */
import { identity, maxOf, onlyIf, over, select } from './queries.ts'

const onGroup = `on (${identity.join(', ')}, consumergroup)`
const labelled = select('kafka_ha_consumergroup_label', 'name="team"', 'value=~"$team"')

/** One series for each group of the chosen teams, with the team in the label `value`. */
export const teams = onePerGroup(over('max', ['consumergroup', 'value'], labelled))

const clusters = maxOf('kafka_ha_exporter_build_info')
/** Only "All" matches a label that is absent. It then adds a label, and the two sides differ. */
const isTeamChosen = `${clusters} and label_replace(${clusters}, "all", "yes", "absent", "$team")`
const groups = `(${select('kafka_ha_consumergroup_diagnosis')} or ${select('kafka_consumergroup_members')})`

/** Keeps the groups of the chosen teams. "All" also keeps the groups that have no team. */
export function ofTeam(vector: string): string {
  return `((${vector}) unless ${onGroup} (${onlyIf(`${groups} unless ${onGroup} ${labelled}`, isTeamChosen)}))`
}

/** The highest series of each group, so that exporters that disagree do not give it two rows. */
export function onePerGroup(vector: string): string {
  return `topk by (${identity.join(', ')}, consumergroup) (1, ${vector})`
}
