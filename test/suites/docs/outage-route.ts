/** Reads the guide's Alertmanager route that makes one incident of an outage. */
import { parse } from 'yaml'
import { textOfPage } from './saved-files.ts'

export function outageRoute(): object {
  const [, text] = /## Routing\n.*?```yaml\n(.*?)```/s.exec(textOfPage('alerts.md')) ?? []
  if (text === undefined) throw new Error('docs/alerts.md has no route under "Routing"')
  return (parse(text) as [object])[0]
}
