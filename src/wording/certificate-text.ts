/** The sentences about TLS certificates: which one expires when, what that does to clients, and how to renew it. */
import { validityText } from '../model/facts/certificates.ts'
import { brokers, capitalize, list, truncate } from '../model/text/text.ts'
import {
  certificatesOf,
  rejectedCertificates,
  type CertificateVerdict,
} from '../engine/questions/servers/certificates.ts'
import { caution, type Caution } from './sentences.ts'
import type { Words } from './step-words.ts'

type CertificateVerdicts = readonly CertificateVerdict[]

const maxSentences = 3
const serverWords = { broker: 'bootstrap server', controller: 'controller', zookeeper: 'ZooKeeper server' } as const

const ownPurposes: Readonly<Record<string, string>> = {
  zookeeper: ' for ZooKeeper',
  controller: ' for the controllers',
}

const isOwn = ({ kind }: CertificateVerdict): boolean => kind === 'client'

const isOutdatedCopy = ({ certificate }: CertificateVerdict): boolean => certificate.isOutdatedCopy === true

function holdersText(verdicts: CertificateVerdicts): string {
  const ids = verdicts.flatMap(({ broker }) => broker ?? []).sort((a, b) => a - b)
  const others = Map.groupBy(
    verdicts.filter(({ broker }) => broker === undefined),
    ({ kind }) => kind,
  )
  const named = [...others].map(([kind, same]) =>
    kind === 'client'
      ? 'the exporter'
      : `${serverWords[kind]}${same.length === 1 ? '' : 's'} ${list(same.map(({ member }) => truncate(member, 80)))}`,
  )
  return list([...(ids.length > 0 ? [brokers(ids)] : []), ...named])
}

/**
 * Builds the noun phrases that name the certificates. Each CA and each of the exporter's own certificates gets a
 * phrase. Server certificates that are in the same state share one.
 */
function subjectsOf(verdicts: CertificateVerdicts) {
  const groups = Map.groupBy(
    verdicts.toSorted((a, b) => a.certificate.notAfter - b.certificate.notAfter),
    (each) =>
      each.isCa
        ? `${each.certificate.fingerprint} ${String(isOutdatedCopy(each))}`
        : isOwn(each)
          ? each.member
          : each.state,
  )
  return [...groups.values()].slice(0, maxSentences).flatMap((group) =>
    group.slice(0, 1).map((first) => {
      const { isCa, certificate, member, readAt } = first
      const isOne = group.every((each) => each.certificate.notAfter === certificate.notAfter)
      const own = `the exporter's client certificate${ownPurposes[member] ?? ''}`
      const what = isCa ? `CA certificate "${certificate.name}"` : `TLS certificate${isOne ? '' : 's'}`
      const held = isOwn(first) && !isCa ? own : `the ${what} of ${holdersText(group)}`
      const name = isOutdatedCopy(first) ? `the exporter's copy of the ${what}` : held
      const seen = first.isCurrent ? '' : ', as last seen,'
      return { name, statement: `${isOne ? '' : 'the first of '}${name}${seen} ${validityText(certificate, readAt)}` }
    }),
  )
}

/** Says which certificates expire when, and what the effect is. */
export function certificateProblemText(verdicts: CertificateVerdicts): string {
  const statements = subjectsOf(verdicts).map(({ statement }) => `${capitalize(statement)}.`)
  return [...statements, effectText(verdicts)].join(' ')
}

function effectText(verdicts: CertificateVerdicts): string {
  if (verdicts.every(({ isCurrent }) => !isCurrent)) return 'A renewal cannot be checked at the moment.'
  if (verdicts.some(({ isRejected }) => isRejected))
    return 'Clients that check it cannot open new connections. Open connections keep working.'
  if (verdicts.some(isOutdatedCopy))
    return 'Servers already present a newer one, which new connections need after that date.'
  const invalid = verdicts.filter(({ state }) => state !== 'overdue')
  if (invalid.length === 0)
    return `From then on, new connections ${verdicts.every(isOwn) ? 'with this certificate ' : ''}fail.`
  return invalid.every(isOwn)
    ? "Servers that check it reject the exporter's new connections."
    : 'Clients that verify certificates cannot open new connections.'
}

export function renewalSentences(verdicts: CertificateVerdicts, isManaged: boolean): readonly string[] {
  return [...howToRenew(verdicts, isManaged), ...renewalCautions(verdicts, isManaged).map(({ text }) => text)]
}

function renewalCautions(verdicts: CertificateVerdicts, isManaged: boolean): readonly Caution[] {
  const needsNewFiles = (each: CertificateVerdict): boolean =>
    each.isCurrent && each.isRejected && each.state !== 'not_yet_valid' && !isOwn(each) && !isOutdatedCopy(each)
  return !isManaged && verdicts.some(needsNewFiles)
    ? [
        caution(
          'stop',
          'Restart no server until all have their new files: only open connections still work.',
          'all_servers',
        ),
      ]
    : []
}

/** The instruction, followed by its explanations. */
function howToRenew(verdicts: CertificateVerdicts, isManaged: boolean): readonly string[] {
  const namesOf = (some: CertificateVerdicts): string => list(subjectsOf(some).map(({ name }) => name))
  const outdated = verdicts.filter(isOutdatedCopy)
  if (outdated.length > 0) {
    const others = verdicts.filter(
      ({ certificate }) => !outdated.some((each) => each.certificate.fingerprint === certificate.fingerprint),
    )
    const update =
      "Put the renewed CA certificate into the exporter's CA file or trust store, and into every store that has the old one."
    return [update, ...(others.length > 0 ? howToRenew(others, isManaged) : [])]
  }
  if (verdicts.every(({ state }) => state === 'not_yet_valid'))
    return [
      `Check the clocks of the exporter's host and of the CA.`,
      `If they are right, replace ${namesOf(verdicts)}.`,
    ]
  const ofProvider = verdicts.filter((each) => isManaged && !isOwn(each))
  const ofUser = verdicts.filter((each) => !ofProvider.includes(each))
  const running = ofUser.filter((each) => each.isCurrent && !isOwn(each))
  const renew = ofUser.some(({ isCurrent }) => isCurrent) ? 'Renew' : 'Unless that is done, renew'
  return [
    ofProvider.length > 0 && `Ask your provider to renew ${namesOf(ofProvider)}.`,
    ofUser.length > 0 && `${renew} ${namesOf(ofUser)}.`,
    verdicts.some(({ isCa }) => isCa) &&
      "If the CA is already renewed, update the exporter's CA file, and every other store that has the old certificate.",
    running.length > 0 && 'A server presents the old certificate until it reloads its key store or restarts.',
    ofUser.some(isOwn) && 'The exporter loads its renewed files by itself.',
  ].filter((sentence) => sentence !== false)
}

export const renewalWords: Words = ({ kind, targets }, situation) => {
  const isTarget = (each: CertificateVerdict): boolean =>
    each.kind === kind && targets.some(({ id }) => id === each.member)
  const [verdicts, { isManaged }] = [certificatesOf(situation).filter(isTarget), situation.judgement.service]
  const [instruction = '', ...details] = howToRenew(verdicts, isManaged)
  // Each kind of server gets its own renewal step. Only the first of these steps has the explanations and cautions.
  return (rejectedCertificates(situation)[0]?.kind ?? kind) === kind
    ? { instruction, details, cautions: renewalCautions(verdicts, isManaged) }
    : { instruction, cautions: [] }
}
