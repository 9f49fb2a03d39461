/** A button that copies the text at an address to the clipboard. The style sheet hides it without JavaScript. */
import { markup, type Html } from '../../../model/text/html.ts'

export const copyButton = (href: string, label: string): Html =>
  markup`<button type="button" class="ir-copy" data-copy="${href}" aria-live="polite">${label}</button>`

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

document.addEventListener('click', async ({ target }) => {
  const href = target.dataset?.copy
  if (href === undefined) return
  const url = new URL(href, location.origin + location.pathname)
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(10000) })
    if (!response.ok) throw new Error('no text')
    await copyText(await response.text())
    target.dataset.result = 'copied'
  } catch {
    // Show the text, so that the reader can copy it by hand.
    location.assign(url)
  }
  setTimeout(() => delete target.dataset.result, 3000)
})
`
