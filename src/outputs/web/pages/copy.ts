/** A button that copies a report to the clipboard. The style sheet hides it without JavaScript. */
import { markup, type Html } from '../../../model/text/html.ts'

/** `href` is the address of the report's Markdown. */
export const copyButton = (href: string, label: string): Html =>
  markup`<button type="button" id="copy" class="ir-copy" data-copy="${href}" aria-live="polite">${label}</button>`

/** The result is an attribute of `<body>`, which a refresh does not patch. */
export const copyCss = `
[data-copied] .ir-copy::after { display: inline-block; margin-left: 6px; color: var(--ok); font-weight: 700 }
[data-copied=markdown] .ir-copy::after { content: "✓ copied" }
[data-copied=page] .ir-copy::after { content: "✓ copied as plain text: the exporter sent no Markdown"; color: var(--warning) }
[data-copied=nothing] .ir-copy::after { content: "✕ not copied: the browser refused"; color: var(--critical) }
`

/** How long Copy waits for the Markdown. Browsers allow a write to the clipboard only for about 5 s after a click. */
const timeoutMs = 3_000
const resultShownMs = 8_000

/** Runs in the browser, as a part of the page's script. */
export const copyScript = `
// navigator.clipboard exists only with HTTPS and on localhost.
async function copyText(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text)
  const setText = (event) => {
    event.clipboardData.setData('text/plain', text)
    event.preventDefault()
  }
  document.addEventListener('copy', setText)
  const isCopied = document.execCommand('copy')
  document.removeEventListener('copy', setText)
  if (!isCopied) throw new Error('not copied')
}

async function fetchMarkdown(href) {
  const url = new URL(href, location.origin + location.pathname)
  const response = await fetch(url, { signal: AbortSignal.timeout(${timeoutMs}) })
  // A proxy may answer with its own login form.
  if (response.ok && response.headers.get('Content-Type')?.startsWith('text/plain')) return response.text()
}

// The report as the page shows it, which may be the last copy of it. innerText leaves out closed fold-outs.
function shownText() {
  const report = document.querySelector('main article')
  const closed = report.querySelectorAll('details:not([open])')
  for (const foldOut of closed) foldOut.open = true
  const text = report.innerText
  for (const foldOut of closed) foldOut.open = false
  return text
}

let resultTimer
document.addEventListener('click', async ({ target }) => {
  const href = target.dataset?.copy
  if (href === undefined) return
  const markdown = await fetchMarkdown(href).catch(() => undefined)
  const result = markdown === undefined ? 'page' : 'markdown'
  document.body.dataset.copied = await copyText(markdown ?? shownText()).then(() => result, () => 'nothing')
  clearTimeout(resultTimer)
  resultTimer = setTimeout(() => delete document.body.dataset.copied, ${resultShownMs})
})
`
