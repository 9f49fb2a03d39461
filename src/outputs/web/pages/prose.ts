/** Puts a sentence into HTML, and links the topics, consumer groups or Kafka terms that it names. */
import { markup, type HtmlValue } from '../../../model/text/html.ts'
import { anchorOf } from '../../../model/text/runbook-link.ts'
import { keptTogether, sentence } from '../../report/sentence.ts'
import type { Links } from './layout.ts'
import { groupHref, topicHref } from './links.ts'

/** A word of the characters that Kafka allows in a topic's name, without a sentence's full stop. */
const word = /([\w.-]*\w)/
/** No English word looks like this: it has a letter, and also a digit, a dot, a hyphen or an underscore. */
const unlikeEnglish = /^(?=.*[a-z]).*[\d._-]/i
const beforeTopic = /\b(?:topics?|(?:partitions?|records?) (?:of|in)|\d+ of) $/i
const beforeGroup = /\bgroups? $/i
/** Enough for the longest of the words before a name. */
const maxCueLength = 20

/**
 * A topic may be called `writes` or `2`. So a word is linked only if the exporter knows the name, and if it either
 * cannot be English or follows words such as "partitions of". A name that is missed is only a missing link.
 */
export function prose(text: string, links: Links): HtmlValue {
  return sentence(text, (part) => withLinks(part, links))
}

/** The terms that a topic's owner may not know. The glossary has a heading for each. */
const term = /(?<![\w.-])(acks=all|min ISR|ISR)(?![\w-])/

/** Links Kafka's terms to the glossary, if the installation has the manual. */
export function withTerms(text: string, { root, hasRunbook }: Links): HtmlValue {
  const link = (name: string): HtmlValue =>
    hasRunbook ? markup`<a class="term" href="${root}docs/reference/glossary.md#${anchorOf(name)}">${name}</a>` : name
  return sentence(text, (part) => part.split(term).map((each, i) => (i % 2 === 1 ? link(each) : keptTogether(each))))
}

function withLinks(text: string, links: Links): HtmlValue {
  const pieces: HtmlValue[] = []
  let plain = ''
  // With a capture group, `split` puts the words at the odd indexes.
  for (const [index, part] of text.split(word).entries()) {
    const href = index % 2 === 1 ? hrefOf(part, plain.slice(-maxCueLength), links) : undefined
    if (href !== undefined) pieces.push(keptTogether(plain), markup`<a href="${href}">${part}</a>`)
    plain = href === undefined ? plain + part : ''
  }
  return [pieces, keptTogether(plain)]
}

function hrefOf(name: string, before: string, { root, names }: Links): string | undefined {
  if (names === undefined) return undefined
  if (beforeGroup.test(before) && names.isGroup(name)) return groupHref(name, root)
  const isName = unlikeEnglish.test(name)
  const ofPartition = /^(.+)-\d+$/.exec(name)?.[1]
  const whole = isName || (beforeTopic.test(before) && !/^\d+$/.test(name)) ? name : undefined
  // `orders-2` can be a topic, or a partition of `orders`.
  const candidates = /\bpartitions? $/i.test(before) ? [ofPartition, whole] : [whole, isName ? ofPartition : undefined]
  const topic = candidates.find((each) => each !== undefined && names.isTopic(each))
  if (topic !== undefined) return topicHref(topic, root)
  return isName && names.isGroup(name) ? groupHref(name, root) : undefined
}
