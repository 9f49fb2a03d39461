/** Builds the commands that the next steps print. */
import { addressText } from '../model/address.ts'
import { shellWord } from '../model/shell.ts'
import type { Situation } from '../verdicts/situation.ts'

/** One of Kafka's tools, directed at a broker that works. */
export function tool(name: string, { judgement }: Situation): string {
  const address = [...judgement.brokers.values()].find(({ canTakeOver }) => canTakeOver)?.address
  return `${name} --bootstrap-server ${address === undefined ? 'BROKER:9092' : shellWord(addressText(address))}`
}

/** Marks where a command begins and ends, because more sentences may follow it on the same line. */
export function code(command: string): string {
  return `\`${command}\``
}

/** For a text without room for its commands. Half a command must never be shown. */
export function withoutCommands(text: string): string {
  return text.replaceAll(/`[^`]*`/g, 'the command on the status page')
}
