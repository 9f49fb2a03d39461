import { createHash } from 'node:crypto'
import request from 'supertest'
import { describe, expect, it } from 'vitest'
import { refreshScript } from '../../../../src/outputs/web/pages/refresh.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { totalOutage } from '../../../support/sample-incidents.ts'
import { withReaders } from '../../../../testbed/scenes/topic-scenes.ts'
import { CONTENT_TYPE, depsWith, STATUS } from '../../../../testbed/scenes/web-deps.ts'

describe('the pages', () => {
  const app = routes(depsWith())

  it.each([
    ['/metrics', 200, CONTENT_TYPE, '# HELP a b\na 1\n'],
    ['/metrics?x=1', 200, CONTENT_TYPE, '# HELP a b\na 1\n'],
    ['/-/healthy', 200, 'text/plain; charset=utf-8', 'healthy\n'],
    ['/healthz', 200, 'text/plain; charset=utf-8', 'healthy\n'],
    ['/-/ready', 200, 'text/plain; charset=utf-8', 'ready\n'],
    ['/health', 200, 'text/plain; charset=utf-8', 'healthy\n'],
    ['/ready', 200, 'text/plain; charset=utf-8', 'ready\n'],
    ['/metrics/', 404, 'text/plain; charset=utf-8', 'not found\n'],
    ['/METRICS', 404, 'text/plain; charset=utf-8', 'not found\n'],
    ['//', 404, 'text/plain; charset=utf-8', 'not found\n'],
    ['/%', 400, 'text/plain; charset=utf-8', 'malformed URL\n'],
    ['/%ff', 400, 'text/plain; charset=utf-8', 'malformed URL\n'],
  ])('GET %s', async (path, status, type, text) => {
    const answer = await request(app).get(path)
    expect([answer.status, answer.headers['content-type'], answer.text]).toEqual([status, type, text])
    expect(answer.headers['x-powered-by']).toBeUndefined()
    expect(answer.headers['x-content-type-options']).toBe('nosniff')
  })

  it.each(['/metrics', '/-/healthy', '/-/ready', '/', '/api/v1/status'])(
    '%s allows only GET and HEAD',
    async (path) => {
      for (const method of ['post', 'put', 'delete', 'options', 'patch'] as const) {
        const answer = await request(app)[method](path)
        expect([answer.status, answer.headers['allow']], method).toEqual([405, 'GET, HEAD'])
      }
      const head = await request(app).head(path)
      expect([head.status, head.text]).toEqual([200, undefined])
    },
  )

  it('/-/ready lists the sources that it is waiting for', async () => {
    const waiting = routes(depsWith({ readiness: () => ({ ready: false, waitingFor: ['liveness', 'offsets'] }) }))
    const answer = await request(waiting).get('/-/ready')
    expect([answer.status, answer.text]).toEqual([503, 'not ready, waiting for: liveness, offsets\n'])
  })

  it('the metrics replace the status page if their path is /', async () => {
    const answer = await request(routes(depsWith({ telemetryPath: '/' }))).get('/')
    expect(answer.text).toBe('# HELP a b\na 1\n')
  })

  it('a failing page logs the error without revealing it to the client', async () => {
    const deps = depsWith({
      status: () => {
        throw new Error('inner secret')
      },
    })
    const answer = await request(routes(deps)).get('/')
    expect([answer.status, answer.text]).toEqual([500, 'internal error\n'])
    expect(deps.errors).toEqual(['an HTTP request failed: inner secret'])
  })
})

describe('the layout', () => {
  const incident = totalOutage()
  // The incident's report links to its topics and groups, so they have to exist.
  const { deps } = withReaders(Object.fromEntries(incident.topics.map(({ topic }) => [topic, 1])), {
    billing: 'orders',
    'search-indexer': 'orders',
  })
  const app = routes(
    depsWith({
      runbook: '# Runbook',
      manual: deps.manual,
      state: () => deps.state(),
      availability: (topic, query) => deps.availability(topic, query),
      incidents: () => [incident],
      incident: (id) => (id === incident.id ? incident : undefined),
    }),
  )
  const paths = [
    '/',
    '/incidents',
    `/incidents/${incident.id}`,
    '/topics',
    '/search',
    '/groups',
    '/risks',
    '/exporter',
    '/runbook',
  ]
  const linksIn = (html: string): string[] =>
    [...html.matchAll(/ href="([^"]*)"/g)].map(([, href = '']) => href.replaceAll('&amp;', '&'))

  it.each(paths)('%s allows only its own style sheet and script', async (path) => {
    const { headers, text } = await request(app).get(path)
    const hashOf = (source = ''): string => `'sha256-${createHash('sha256').update(source).digest('base64')}'`
    expect(headers['content-security-policy']?.split('; ')).toEqual([
      "default-src 'none'",
      `style-src ${hashOf(/<style>(.*?)<\/style>/s.exec(text)?.[1])}`,
      `script-src ${hashOf(/<script type="module">(.*?)<\/script>/s.exec(text)?.[1] ?? refreshScript)}`,
      "connect-src 'self'",
      "base-uri 'none'",
      "form-action 'self'",
      "frame-ancestors 'none'",
    ])
    expect(text).not.toMatch(/ (?:src|style)=|https?:/)
  })

  it.each(paths)('every link of %s stays under a sub-path, and leads to a page', async (path) => {
    for (const link of new Set(linksIn((await request(app).get(path)).text))) {
      const { pathname, search } = new URL(link, `http://proxy.test/kafka${path}`)
      expect(pathname, link).toMatch(/^\/kafka\//)
      expect((await request(app).get(pathname.slice('/kafka'.length) + search)).status, link).toBe(200)
    }
  })

  it.each([
    ['/kafka', '/kafka/metrics', 'the proxy may serve the overview without a trailing slash'],
    ['/a/b.c/', '/a/b.c/metrics', 'several segments'],
    ['//other.test', './metrics', 'would name another host'],
    ['/\\other.test', './metrics', 'browsers read a backslash as a slash'],
    ['javascript:alert(1)', './metrics', 'not a path'],
    ['/a/../b', './metrics', 'dot segments'],
  ])('X-Forwarded-Prefix %s links to %s: %s', async (prefix, link) => {
    expect(linksIn((await request(app).get('/').set('X-Forwarded-Prefix', prefix)).text)).toContain(link)
  })

  it('keeps the query when the refresh is paused, and still warns when the page is out of date', async () => {
    const live = (await request(app).get('/?window=1h')).text
    expect(live).toContain('<noscript><meta http-equiv="refresh" content="5"></noscript>')
    expect(linksIn(live)).toContain('?window=1h&refresh=off')
    const paused = (await request(app).get('/?window=1h&refresh=off')).text
    expect(paused).not.toContain('http-equiv')
    expect(paused).toContain('Out of date. The refresh is paused.')
  })

  it('shows no level on a page that is never refreshed', async () => {
    expect((await request(app).get('/runbook')).text).not.toContain('class="badge')
    expect((await request(app).get('/risks')).text).toContain('class="badge ok"')
  })

  it.each([
    [`/incidents/${incident.id}`, 200, 'text/html', incident.title],
    [`/incidents/${incident.id}.md`, 200, 'text/plain', `# `],
    ['/api/v1/incidents', 200, 'application/json', `"id": "${incident.id}"`],
    ['/incidents/19700101-000000', 404, 'text/html', 'No such incident'],
    ['/incidents/19700101-000000.md', 404, 'text/plain', 'No such incident'],
    [`/incidents/${incident.id}/x`, 404, 'text/plain', 'not found'],
    ['/incidents/%ff', 400, 'text/plain', 'malformed URL'],
  ])('GET %s', async (path, status, type, text) => {
    const answer = await request(app).get(path)
    expect([answer.status, answer.type]).toEqual([status, type])
    expect(answer.text).toContain(text)
  })

  it('requires authentication for every view', async () => {
    const guarded = routes(depsWith({ runbook: '# Runbook', auth: () => Promise.resolve('denied') }))
    for (const path of [...paths, `/incidents/${incident.id}.md`, '/api/v1/incidents'])
      expect((await request(guarded).get(path)).status, path).toBe(401)
  })
})

describe('the status as JSON', () => {
  it('is what the page shows', async () => {
    const answer = await request(routes(depsWith())).get('/api/v1/status')
    expect([answer.status, answer.headers['content-type']]).toEqual([200, 'application/json; charset=utf-8'])
    expect(answer.body).toEqual(JSON.parse(JSON.stringify(STATUS)))
  })
})

describe('the runbook', () => {
  it('has an index that lists the alerts under their symptoms', async () => {
    const runbook = ['# Runbook', '## Next steps', '# No writes', '## KafkaA', '### Detail', '# Lag', '## KafkaB']
    const { text } = await request(routes(depsWith({ runbook: runbook.join('\n') }))).get('/runbook')
    expect(/<nav aria-label="Contents">(.*?)<\/nav>/.exec(text)?.[1]).toBe(
      '<a href="#next-steps">Next steps</a> <strong>No writes</strong> <a href="#kafkaa">KafkaA</a> ' +
        '<strong>Lag</strong> <a href="#kafkab">KafkaB</a>',
    )
  })

  it('is served as HTML, with an anchor for each alert', async () => {
    const runbook = [
      '# Alerts',
      '## KafkaBrokerDown',
      '**Means**: <b>',
      'broken; see [this](#kafkabrokerdown) and [that](decisions/x.md).',
      '- one `a=1`',
      '  and more',
      '- two',
      '',
      '| a | b |',
      '| - | - |',
      '| 1 | 2 |',
      '',
      '```sh',
      '# no heading',
      '```',
    ].join('\n')
    const answer = await request(routes(depsWith({ runbook }))).get('/runbook')
    expect(answer.text).toContain('<h2 id="kafkabrokerdown">KafkaBrokerDown</h2>')
    expect(answer.text).toContain(
      '<p><strong>Means</strong>: &lt;b&gt;\nbroken; see <a href="#kafkabrokerdown">this</a> and that.</p>',
    )
    expect(answer.text).toContain('<li>one <code>a=1</code>\nand more</li>\n<li>two</li>')
    expect(answer.text).toContain('<tr><th scope="row">1</th><td data-label="b">2</td></tr>')
    expect(answer.text).toContain('<pre><code class="language-sh"># no heading\n</code></pre>')
    expect((await request(routes(depsWith())).get('/runbook')).status).toBe(404)
  })
})
