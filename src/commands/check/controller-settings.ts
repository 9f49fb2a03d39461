/**
 * `check --migration`: builds the advice for the condition that the controllers have the brokers' settings, with the
 * lines to paste.
 */
import { propertyLine, whySettingsAreUnread } from '../../answers/advice/controller-settings.ts'
import { controllersText } from '../../answers/advice/migration-steps.ts'
import { hiddenValue } from '../../model/facts/controller-settings.ts'
import { capitalize, fullList } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { compareSettings, type SettingsComparison } from '../../engine/questions/migration/settings.ts'

export const settingsToPaste = (state: State): readonly string[] => compareSettings(state).needed.map(propertyLine)

export function settingsAdvice(state: State): string {
  const comparison = compareSettings(state)
  const { differences, needed, isComplete } = comparison
  const differing = [...new Set(differences.flatMap(({ controllers }) => controllers))]
  const hidden = needed.filter(({ values }) => values.includes(hiddenValue))
  return [
    differing.length > 0 &&
      `${capitalize(controllersText(differing))} ${differing.length === 1 ? 'differs' : 'differ'} in ${fullList(differences.map(({ key }) => key))}.`,
    !isComplete && notCheckedText(comparison),
    isComplete &&
      hidden.length > 0 &&
      `Not checked: Kafka hides the values of ${fullList(hidden.map(({ key }) => key))}.`,
    needed.length === 0
      ? "The brokers have Kafka's defaults for the settings that controllers apply, so there is nothing to copy."
      : "The migration does not copy these settings, and the controllers' own values apply. Every controller's config needs:",
  ]
    .filter(Boolean)
    .join(' ')
}

function notCheckedText({ unread }: SettingsComparison): string {
  if (unread.length === 0) return 'Not checked: once the controllers run, repeat this check with --kafka.controller.'
  const names = controllersText(unread.map(({ name }) => name))
  return unread.some(({ isReady }) => isReady !== undefined)
    ? `Not checked for ${names}. ${whySettingsAreUnread}`
    : `Not checked: no response from ${names}.`
}
