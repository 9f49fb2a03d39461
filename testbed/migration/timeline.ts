/** The timeline of a trial, and its findings: what the exporter got wrong. */
import { appendFileSync } from 'node:fs'
import { messageOf } from '../nights/oracle/waiting.ts'
import { waitUntil } from '../helpers/wait.ts'

export class Timeline {
  readonly findings: string[] = []
  readonly #file: string
  readonly #last = new Map<string, string>()

  constructor(file: string) {
    this.#file = file
  }

  note(text: string): void {
    const line = `${new Date().toISOString().slice(11, 21)} ${text}`
    appendFileSync(this.#file, `${line}\n`)
    console.log(line)
  }

  /** Notes a subject's text if it has changed in more than durations and counts of records. */
  noteChange(subject: string, text: string): void {
    const gist = text.replace(/[\d,.]+ (s|min|records?)\b/g, '')
    if (this.#last.get(subject) !== gist) this.note(`${subject}: ${text}`)
    this.#last.set(subject, gist)
  }

  /** Records a finding. The trial goes on, so that one run shows every finding. */
  find(text: string): void {
    this.findings.push(text)
    this.note(`FINDING ${text}`)
  }

  async expect(what: string, condition: () => boolean | Promise<boolean>, deadlineMs: number): Promise<void> {
    await waitUntil(what, condition, deadlineMs, 250).catch((error: unknown) => this.find(messageOf(error)))
  }
}
