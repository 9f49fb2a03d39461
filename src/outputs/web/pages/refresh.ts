/**
 * Keeps a live page current, and makes it say so when it is not. Three mechanisms work together:
 * - With JavaScript, the script below fetches the page again and patches the document in place. That keeps the scroll
 *   position, the focus, open fold-outs and the selection.
 * - Without JavaScript, a meta refresh reloads the page.
 * - A CSS animation marks the page as out of date unless one of the two restarts it. It needs no script and no
 *   response, so it also covers an exporter that accepts the connection and then hangs.
 */
import { copyScript } from './copy.ts'

export const refreshSeconds = 5

/** A page is out of date after two missed refreshes. One may be lost to a restart of the exporter or a slow link. */
export const staleAfterSeconds = 3 * refreshSeconds

/** Runs in the browser. It is a string, because the Content-Security-Policy needs the hash of its exact text. */
export const refreshScript = `
const { body } = document
let receivedAt = Date.now()
let timer

// Behind a proxy, the overview may be at /kafka instead of /kafka/, and relative links would then leave the sub-path.
if (body.dataset.view === 'overview' && !location.pathname.endsWith('/')) {
  history.replaceState(null, '', location.pathname + '/' + location.search + location.hash)
}

// Changes only the characters that differ, so that a selection elsewhere in the text survives.
function patchText(node, text) {
  const old = node.data
  if (old === text) return
  const shorter = Math.min(old.length, text.length)
  let head = 0
  while (head < shorter && old[head] === text[head]) head++
  let tail = 0
  while (tail < shorter - head && old.at(-1 - tail) === text.at(-1 - tail)) tail++
  node.replaceData(head, old.length - head - tail, text.slice(head, text.length - tail))
}

// The reader decides whether a fold-out is open.
function patchAttributes(element, fresh) {
  for (const { name } of [...element.attributes]) {
    if (name !== 'open' && !fresh.hasAttribute(name)) element.removeAttribute(name)
  }
  for (const { name, value } of fresh.attributes) {
    if (name !== 'open' && element.getAttribute(name) !== value) element.setAttribute(name, value)
  }
}

// A link is replaced, and never patched to another address: Enter must open what the reader has chosen.
function isSame(node, fresh) {
  return node.nodeName === fresh.nodeName && node.id === fresh.id && hrefOf(node) === hrefOf(fresh)
}

function hrefOf(node) {
  return node.getAttribute?.('href')
}

// Nodes that stay are never moved, because moving a node drops its focus and its selection.
function patchChildren(parent, freshParent) {
  const wanted = [...freshParent.childNodes]
  const ids = new Set(wanted.map(({ id }) => id))
  for (const child of [...parent.children]) if (child.id !== '' && !ids.has(child.id)) child.remove()
  let next = parent.firstChild
  for (const fresh of wanted) {
    let match = next
    // A node without an id may match only up to the next node that has one.
    while (match !== null && !isSame(match, fresh)) match = fresh.id || !match.id ? match.nextSibling : null
    if (match === null) {
      parent.insertBefore(fresh, next)
      continue
    }
    while (next !== match) next = removeAndAdvance(next)
    next = match.nextSibling
    if (match instanceof Element) {
      patchAttributes(match, fresh)
      patchChildren(match, fresh)
    } else {
      patchText(match, fresh.data)
    }
  }
  while (next !== null) next = removeAndAdvance(next)
}

function removeAndAdvance(node) {
  const { nextSibling } = node
  node.remove()
  return nextSibling
}

// When the rows of a list change their order, some are replaced. This finds the successor of a replaced element:
// the one with its id, or a link to the same address, preferably in the same card.
function successorOf(element, cardId) {
  const href = hrefOf(element)
  if (element.id || !href) return document.getElementById(element.id)
  const selector = 'a[href=' + CSS.escape(href) + ']'
  return document.getElementById(cardId)?.querySelector(selector) ?? document.querySelector(selector)
}

function show(fresh) {
  receivedAt = Date.now()
  document.title = fresh.title
  const focused = document.activeElement
  const cardId = focused?.closest('section[id], main')?.id
  patchChildren(document.getElementById('page'), fresh.getElementById('page'))
  if (focused?.isConnected === false) successorOf(focused, cardId)?.focus({ preventScroll: true })
  // An unchanged element keeps its animation, so the countdown to "out of date" has to be rewound.
  for (const animation of document.getAnimations()) animation.cancel()
  body.classList.remove('live', 'stale')
  void body.offsetWidth
  body.classList.add('live')
}

// The animation does not advance while the computer sleeps, and it cannot change the title of the tab.
function checkAge() {
  if (Date.now() - receivedAt < ${staleAfterSeconds * 1_000}) return
  body.classList.add('stale')
  document.title = 'Out of date - kafka-ha-exporter'
}

async function refresh() {
  clearTimeout(timer)
  try {
    // fetch() rejects a URL that contains credentials, which location.origin leaves out.
    const url = location.origin + location.pathname + location.search
    const response = await fetch(url, { signal: AbortSignal.timeout(${2 * refreshSeconds * 1_000}) })
    const fresh = new DOMParser().parseFromString(await response.text(), 'text/html')
    // A proxy may answer with its own error page or login form.
    if (fresh.body.dataset.view === body.dataset.view) {
      // Keep a report that the exporter has forgotten, as after a restart: this page may be its last copy.
      if (response.status === 404 && fresh.body.classList.contains('final')) {
        const warning = 'Out of date. The exporter no longer has this report. Copy it before you leave.'
        document.querySelector('#stale strong').textContent = warning
      } else if (fresh.body.dataset.build === body.dataset.build) {
        show(fresh)
      } else {
        // Another version has another style sheet, and a view that has become final needs no refresh.
        location.reload()
      }
    }
  } catch {
    // checkAge reports the failure once it lasts.
  }
  checkAge()
  clearTimeout(timer)
  timer = setTimeout(refresh, ${refreshSeconds * 1_000})
}

${copyScript}
setInterval(checkAge, 1000)
if (body.dataset.refresh === 'on') {
  timer = setTimeout(refresh, ${refreshSeconds * 1_000})
  document.addEventListener('visibilitychange', () => {
    checkAge()
    if (!document.hidden) refresh()
  })
}
`
