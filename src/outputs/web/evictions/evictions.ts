/**
 * The Kubernetes admission webhook for pod evictions. One route applies may-stop to the pods of Kafka and ZooKeeper. A
 * second route delays the eviction of the exporter's pod until the end of a drain.
 */
import express, {
  type ErrorRequestHandler,
  type Express,
  type Request,
  type RequestHandler,
  type Response,
} from 'express'
import * as z from 'zod'
import { parseDuration, systemClock } from '../../../model/time/instant.ts'
import { podText, type Pod } from '../../../model/facts/pods.ts'
import { list } from '../../../model/text/text.ts'
import type { StopAnswer } from '../../../answers/may-stop/answers.ts'
import type { WebhookDeps, EvictionDeps } from './contract.ts'
import { DrainOrder, evictionReason, isEvictedServerRunning, isPodOf } from './drain-order.ts'
import type { FleetDeps } from '../fleet-contract.ts'
import { disconnection } from '../api/may-stop.ts'
import { clusterJudges, failureMessage, fleetJudges, guarded, type JudgeOf } from './pod-judges.ts'
import { readyPath } from './webhook-service.ts'

/**
 * The optional last path segment lists the may-stop reasons to accept, separated by dots. They are in the path because
 * a webhook's URL cannot have a query.
 */
const serverPath = /^\/api\/v1\/evictions(?:\/([a-z.-]+))?$/
/** The route for one webhook in front of several replicas of the exporter. */
const sharedPath = /^\/api\/v1\/shared-evictions(?:\/([a-z.-]+))?$/
/** The last path segment is the name of the exporter's Deployment. */
const exporterPath = /^\/api\/v1\/evictions\/exporter\/([a-z0-9.-]+)$/
/** Far larger than any real AdmissionReview for an eviction. */
const maxBodySize = '64kb'

const reviewSchema = z.object({
  apiVersion: z.literal('admission.k8s.io/v1'),
  kind: z.literal('AdmissionReview'),
  request: z.object({
    uid: z.string().max(200),
    resource: z.object({ resource: z.literal('pods') }),
    subResource: z.literal('eviction'),
    name: z.string().min(1),
    namespace: z.string().min(1),
    dryRun: z.boolean().nullish(),
    userInfo: z.object({ username: z.string().optional() }).nullish(),
    object: z.object({ deleteOptions: z.object({ dryRun: z.array(z.string()).nullish() }).nullish() }).nullish(),
  }),
})

interface Eviction {
  /** The UID of the admission review. */
  readonly review: string
  readonly pod: string
  readonly namespace: string
  readonly user: string
  readonly isDryRun: boolean
  /** The route's variable path segment. */
  readonly parameter: string | undefined
}

interface Call {
  readonly isShared: boolean
  readonly signal: AbortSignal
  readonly withinMs: number
}

type Admission =
  | { readonly allowed: true; readonly warnings: readonly string[] }
  | {
      readonly allowed: false
      readonly status: { readonly code: 429; readonly reason: string; readonly message: string }
    }

const allow = (warnings: readonly string[] = []): Admission => ({ allowed: true, warnings })
/** Refuses with status 429, like a PodDisruptionBudget, so that `kubectl drain` retries. */
const refuse = (message: string): Admission => ({
  allowed: false,
  status: { code: 429, reason: 'TooManyRequests', message },
})

const unreadPod =
  'Not known: kafka-ha-exporter cannot read this pod. Check that it reaches the API server, and may get, list and watch pods.'

export function evictionWebhook(deps: EvictionDeps): Express {
  return webhook(clusterJudges(deps), deps)
}

export function fleetEvictionWebhook(deps: Pick<FleetDeps, 'clusters'> & WebhookDeps): Express {
  const clusters = () => [...deps.clusters().values()]
  const turns = () => clusters().flatMap((cluster) => guarded(cluster, () => cluster.turns()) ?? [])
  return webhook(fleetJudges(clusters), { ...deps, turns })
}

function webhook(judgeOf: JudgeOf, deps: Pick<EvictionDeps, 'turns'> & WebhookDeps): Express {
  const { clock = systemClock, podReader } = deps
  const order = new DrainOrder()

  /** Returns undefined if it is unknown whether the pod runs a server. */
  async function admitServer(eviction: Eviction, request: Request, response: Response): Promise<Admission | undefined> {
    const { pod: name, namespace } = eviction
    const withinMs = budgetMs(request)
    const call = { isShared: sharedPath.test(request.path), signal: disconnection(response), withinMs }
    if (podReader === undefined || podReader.access(namespace) === 'denied') return judgePod(eviction, undefined, call)
    try {
      const startedAt = clock().mono
      const isRead = await podReader.read({ namespace, name }, withinMs / 2)
      const pod = podReader.get({ namespace, name })
      // Allow the eviction of a pod that is gone or terminating, because it stops nothing: Kubernetes answers "not
      // found", or is deleting the pod anyway.
      if (isRead && (pod === undefined || pod.isTerminating)) return allow()
      if (pod === undefined) {
        const judge = judgeOf({ name, namespace, pod, isShared: call.isShared, isUnread: true })
        return judge === 'no-server' || judge === 'elsewhere' ? allow() : refuse(unreadPod)
      }
      if (!isRead && pod.workload === 'stateful') return refuse(unreadPod)
      return await judgePod(eviction, pod, { ...call, withinMs: withinMs - (clock().mono - startedAt) })
    } catch (error) {
      // Send a regular admission response. With `failurePolicy: Ignore`, an HTTP error would allow the eviction.
      deps.onError(failureMessage, error)
      return admissionOf(undefined)
    }
  }

  async function judgePod(eviction: Eviction, pod: Pod | undefined, call: Call): Promise<Admission | undefined> {
    const { review, pod: name, namespace, user, isDryRun, parameter: accept } = eviction
    const { isShared, ...caller } = call
    const judge = judgeOf({ name, namespace, pod, isShared })
    if (judge === 'unknown') return undefined
    if (judge === 'unrelated') return allow()
    if (judge === 'no-server') return allow([`kafka-ha-exporter knows of no Kafka or ZooKeeper server in ${name}`])
    if (judge === 'elsewhere')
      return allow([`kafka-ha-exporter monitors ${name} in a different namespace, not in ${namespace}`])
    const query = new URLSearchParams()
    if (accept !== undefined) query.append('accept', accept)
    if (isDryRun) return admissionOf(judge.mayStop(query))
    const fullName = podText({ namespace, name })
    query.append('reason', `${evictionReason} ${fullName}`)
    const ofPod = pod && { eviction: { namespace, pod: name, uid: pod.uid, review } }
    const isRetry = order.waitingPods(clock().mono).includes(fullName)
    let answer: StopAnswer | undefined
    order.judging(fullName)
    try {
      answer = await judge.takeTurn(query, { ...caller, ...ofPod, name: user })
    } finally {
      order.judged(fullName, answer?.answer === 'yes', clock().mono)
    }
    // Log the refusal, because an autoscaler may not show it to anyone.
    if (answer?.answer !== 'yes' && !isRetry)
      deps.logger?.info({ pod: fullName, detail: answer?.text }, 'eviction refused')
    return admissionOf(answer)
  }

  function admitExporter({ pod, isDryRun, parameter: deployment = '' }: Eviction): Admission {
    if (isDryRun || !isPodOf(deployment, pod)) return allow()
    const now = clock().mono
    const hasSettled = order.hasSettled(now)
    const waiting = order.waitingPods(now)
    const lead = 'Not yet: kafka-ha-exporter is evicted last'
    if (waiting.length > 0) return refuse(`${lead}, and the eviction of ${list(waiting)} has not been allowed yet.`)
    if (isEvictedServerRunning(deps.turns())) return refuse(`${lead}, and an evicted server has not stopped yet.`)
    if (!hasSettled) return refuse(`${lead}, and waits a few seconds for the other evictions of this drain.`)
    deps.service?.noteOwnEviction()
    return allow()
  }

  const app = express()
  app.disable('x-powered-by')
  const json = express.json({ limit: maxBodySize })
  app.post(serverPath, json, reviewing(admitServer))
  app.post(sharedPath, json, reviewing(admitServer))
  app.post(exporterPath, json, reviewing(admitExporter))
  app.get(readyPath, (_, response) => void response.type('text').send('ready\n'))
  const failed: ErrorRequestHandler = (error: unknown, _request, response, next) => {
    const isBadRequest = error instanceof z.ZodError || (error instanceof Error && 'status' in error)
    if (!isBadRequest) deps.onError(failureMessage, error)
    if (response.headersSent) next(error)
    else response.sendStatus(isBadRequest ? 400 : 500)
  }
  return app.use(failed)
}

type Admit = (eviction: Eviction, request: Request, response: Response) => Admission | Promise<Admission | undefined>

function reviewing(admit: Admit): RequestHandler {
  return async (request, response) => {
    const { apiVersion, kind, request: review } = reviewSchema.parse(request.body)
    const eviction: Eviction = {
      review: review.uid,
      pod: review.name,
      namespace: review.namespace,
      user: review.userInfo?.username ?? 'Kubernetes',
      // `kubectl drain --dry-run=server` sets dryRun only in the Eviction's deleteOptions, not in the request.
      isDryRun: review.dryRun === true || (review.object?.deleteOptions?.dryRun ?? []).length > 0,
      parameter: request.params[0],
    }
    const admission = await inTime(admit(eviction, request, response), budgetMs(request))
    // Close the connection. With keep-alive, every retry would reach this replica, even if only another replica can
    // judge the eviction.
    response.set('Connection', 'close')
    // Respond with an HTTP error, so that the webhook's failurePolicy decides.
    if (admission === undefined) response.sendStatus(503)
    else response.json({ apiVersion, kind, response: { uid: review.uid, ...admission } })
  }
}

/** Extra time after the deadline, so that a may-stop check that ends at its deadline can still give its own reason. */
const graceMs = 200

/**
 * Refuses the eviction if the may-stop check is late. This timer is needed because the deadlines within the check grow
 * longer while the process is starved of CPU, but the API server's deadline does not.
 */
function inTime(admission: ReturnType<Admit>, withinMs: number): Promise<Admission | undefined> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<Admission>((resolve) => {
    const refusal = refuse('Not known: kafka-ha-exporter could not judge this eviction in time.')
    timer = setTimeout(() => resolve(refusal), withinMs + graceMs)
  })
  return Promise.race([admission, late]).finally(() => clearTimeout(timer))
}

/**
 * may-stop reasons that occur briefly in any normal drain. While waiting can still help, a refusal does not suggest
 * adding them to `evictions.accept` in the Helm chart, because that would disable the check for every later eviction.
 */
const transientReasons: readonly string[] = ['loading', 'starting', 'unreachable', 'unproven-quorum']

function admissionOf(answer: StopAnswer | undefined): Admission {
  if (answer === undefined) return refuse('Not known: kafka-ha-exporter cannot judge this pod.')
  const { text, reasons, accept = [] } = answer
  if (answer.answer === 'yes') return allow(reasons.map((reason) => reason.text))
  const suggested = answer.canWait === false ? accept : accept.filter((reason) => !transientReasons.includes(reason))
  const hints = [
    ...(suggested.length > 0
      ? [`For evictions, add ${list(suggested)} to evictions.accept in the chart's values.`]
      : []),
    ...(accept.includes('only-copy') ? ["If the pod's storage is local to its node, do not accept only-copy."] : []),
  ]
  return refuse([text, ...hints].join(' '))
}

const defaultTimeoutMs = 5_000

/**
 * How long the exporter may take to decide on an eviction. If the API server times out first, `failurePolicy: Ignore`
 * allows the eviction. The result is up to 1 s less than the `timeout` parameter, because the API server rounds that
 * parameter up to whole seconds.
 */
function budgetMs({ url }: Request): number {
  const given = new URL(url, 'http://any').searchParams.get('timeout') ?? ''
  const timeoutMs = Math.min(parseDuration(given) ?? defaultTimeoutMs, defaultTimeoutMs)
  return Math.max(timeoutMs - 1_000, timeoutMs / 2)
}
