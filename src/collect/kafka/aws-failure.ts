/** Says why a lookup of AWS credentials failed. The SDK's own error is mostly that of the last source that it tried. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ClientRequest, IncomingMessage } from 'node:http'

type SdkError = Partial<NodeJS.ErrnoException> & { readonly $metadata?: unknown }

const responses = 'http.client.response.finish'
const variable = (name: string): string => process.env[name] ?? ''

export async function explainingFailure<T>(lookup: () => Promise<T>): Promise<T> {
  const endpoint = containerEndpoint()
  let status: number | undefined
  // Record the endpoint's HTTP status, because the SDK discards the response. Only the first response counts, because
  // the SDK's fallback asks again without the token file.
  const onResponse = (message: unknown): void => {
    const { request, response } = message as { request: ClientRequest; response: IncomingMessage }
    if (request.getHeader('host') === endpoint?.host) status ??= response.statusCode
  }
  if (endpoint !== undefined) subscribe(responses, onResponse)
  return lookup()
    .catch((error: unknown) => {
      throw new Error(causeOf(error as SdkError, endpoint, status))
    })
    .finally(() => unsubscribe(responses, onResponse))
}

/** The container credentials endpoint of ECS or EKS Pod Identity, if the environment names one. */
function containerEndpoint(): URL | undefined {
  const relative = variable('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI')
  const url = relative === '' ? variable('AWS_CONTAINER_CREDENTIALS_FULL_URI') : `http://169.254.170.2${relative}`
  return URL.canParse(url) ? new URL(url) : undefined
}

/** Only error messages from AWS itself are shown. Others may quote a credentials file or a program's secret output. */
function causeOf(error: SdkError, endpoint: URL | undefined, status: number | undefined): string {
  if (error.$metadata) {
    const safe = (error.message ?? '').replace(/\n[^]*/, '').replaceAll(/'[^']{20,}'|[\w+/=]{40,}/g, '...')
    return `AWS refused to issue credentials: ${error.name}: ${safe}`
  }
  const tokenFile = ['AWS_WEB_IDENTITY_TOKEN_FILE', 'AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE'].find(
    (name) => variable(name) === error.path,
  )
  if (tokenFile !== undefined) return `the file in ${tokenFile} cannot be read: ${error.code}`
  const container = `the container credentials endpoint ${endpoint?.host}`
  if (status === 200) return `${container} returned no valid AWS credentials`
  if (status !== undefined)
    return `${container} refused to issue AWS credentials (HTTP ${status}): check the Pod Identity association or the ECS task role`
  const sources = [
    ...(variable('AWS_PROFILE') === '' ? [] : ['for AWS_PROFILE']),
    ...(endpoint ? [`at ${container}`] : []),
  ]
  const where = sources.length === 0 ? '' : ` ${sources.join(' or ')}`
  return `no AWS credentials were found${where}: \`aws sts get-caller-identity\` shows which ones are in use`
}
