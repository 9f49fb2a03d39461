/** The ways to the manual's table of contents and to the runbook. */
import { expect, it } from 'vitest'
import { fleetRoutes } from '../../../../src/outputs/web/fleet-routes.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { fleetOf, member } from '../../../../testbed/scenes/fleet-scenes.ts'
import { depsOf } from '../../../../testbed/scenes/page-scenes.ts'
import { healthy } from '../../../../testbed/scenes/scenes.ts'
import { serve } from '../../../support/serve.ts'

const deps = depsOf(healthy())
const { runbook, manual } = deps
const fleet = fleetRoutes(fleetOf([member('eu', deps)], { runbook, manual }))

it.each([
  ['/docs', '/docs/README.md'],
  ['/docs/', '/docs/README.md'],
  ['/runbook/', '/runbook'],
])('%s leads to %s, also in a fleet', async (path, target) => {
  const [ofCluster, ofFleet] = [await serve(routes(deps)), await serve(fleet)]
  for (const base of [ofCluster, ofFleet, `${ofFleet}/clusters/eu`]) {
    const { status, url } = await fetch(base + path)
    expect([status, url]).toEqual([200, base + target])
  }
})

it.each(['/', '/runbook', '/docs/topics/check.md'])('%s links to the contents', async (path) => {
  const base = await serve(routes(deps))
  const href = /href="([^"]*)">Manual</.exec(await (await fetch(base + path)).text())?.[1] ?? ''
  expect(new URL(href, base + path).href).toBe(`${base}/docs/README.md`)
})

it('has neither the link nor the redirects without a manual', async () => {
  const base = await serve(routes({ ...deps, runbook: undefined }))
  expect(await (await fetch(base)).text()).not.toContain('README')
  expect((await fetch(`${base}/docs`, { redirect: 'manual' })).status).toBe(404)
})
