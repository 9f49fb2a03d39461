import { get, type IncomingMessage } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import express from 'express'
import request from 'supertest'
import { expect, it } from 'vitest'
import { sendBody } from '../../../../src/outputs/web/http/send-body.ts'
import { routes } from '../../../../src/outputs/web/routes.ts'
import { depsWith } from '../../../../testbed/scenes/web-deps.ts'
import { serve } from '../../../support/serve.ts'

/** Several slices long, and their borders fall inside a character. */
const long = '€'.repeat(200_000)

async function fetched(body: string, accept: string | undefined) {
  const url = await serve(express().use((_, response) => sendBody(response.status(404).type('html'), body)))
  const headers = accept === undefined ? {} : { 'Accept-Encoding': accept }
  const response = await new Promise<IncomingMessage>((resolve) => void get(url, { headers }, resolve))
  return { response, bytes: await buffer(response) }
}

it.each([
  ['gzip, deflate, br', 'gzip'],
  ['*', 'gzip'],
  ['gzip;q=0', undefined],
  ['br', undefined],
  ['identity, gzip;q=0.5', undefined],
  [undefined, undefined],
])('responds to Accept-Encoding %s with the encoding %s', async (accept, encoding) => {
  const { response, bytes } = await fetched(long, accept)
  expect(response.headers['content-encoding']).toBe(encoding)
  expect(response).toMatchObject({
    statusCode: 404,
    headers: { vary: 'Accept-Encoding', 'content-type': 'text/html; charset=utf-8' },
  })
  expect((encoding === undefined ? bytes : gunzipSync(bytes)).toString()).toBe(long)
})

it('does not compress a short body', async () => {
  const { response, bytes } = await fetched('short', 'gzip')
  expect([response.headers['content-encoding'], bytes.toString()]).toEqual([undefined, 'short'])
})

it.each([
  ['/', 'text/html'],
  ['/api/v1/status', 'application/json'],
])('compresses %s', async (path, type) => {
  const deps = depsWith()
  const app = routes({ ...deps, status: () => ({ ...deps.status(), summary: 'Serving. '.repeat(200) }) })
  const { headers, text } = await request(app).get(path).set('Accept-Encoding', 'gzip')
  expect(headers).toMatchObject({ 'content-encoding': 'gzip', 'content-type': `${type}; charset=utf-8` })
  expect(text).toContain('Serving. Serving.')
})
