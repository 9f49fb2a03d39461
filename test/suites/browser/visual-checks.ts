/**
 * The layout check. It is serialised and runs in the browser, so it cannot use anything outside its body.
 */

/**
 * Finds text that is clipped, split inside a word, wider than the window, or overlapping other text. Code and tables
 * may scroll horizontally inside their own box.
 */
export function layoutProblems(): readonly string[] {
  const found: string[] = []
  const report = (what: string, text: string): unknown => found.push(`${what}: ${text.trim().slice(0, 60)}`)
  // incident-report.test.ts checks the labels of charts.
  const hiddenOnPurpose = 'script, svg, .unseen, .skip, #stale, details:not([open]) > :not(summary)'
  const page = document.documentElement
  if (page.scrollWidth > page.clientWidth) report('the page scrolls sideways', `${page.scrollWidth} px`)
  const lines: { top: number; bottom: number; left: number; right: number; text: string }[] = []
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  while (texts.nextNode() !== null) {
    const text = texts.currentNode
    const data = text.textContent ?? ''
    if (data.trim() === '' || text.parentElement?.closest(hiddenOnPurpose) !== null) continue
    const range = document.createRange()
    range.selectNodeContents(text)
    const boxes = [...range.getClientRects()].filter(({ width, height }) => width > 0 && height > 0)
    // On a phone, the views' tables repeat their headings in each cell instead.
    const isHeading = text.parentElement.closest('thead') !== null
    if (boxes.length === 0 && !isHeading) report('not shown', data)
    let frame: HTMLElement | null = text.parentElement
    while (frame !== null && getComputedStyle(frame).overflowX === 'visible') frame = frame.parentElement
    const scrolls = frame !== null && getComputedStyle(frame).overflowX === 'auto'
    const edge = frame === null ? innerWidth : frame.getBoundingClientRect().right
    for (const { left, right, top, bottom, height } of boxes) {
      if (!scrolls && (left < 0 || right > edge + 0.5)) report('cut off', data)
      // A line box is slightly taller than its glyphs.
      lines.push({ top: top + height * 0.2, bottom: bottom - height * 0.2, left, right, text: data })
    }
    if (boxes.length > 1) findSplitWords(text, data)
  }
  findOverlaps()
  return found

  function findSplitWords(text: Node, data: string): void {
    const range = document.createRange()
    for (const { 0: word, index } of data.matchAll(/[\p{L}\p{N}_]+/gu)) {
      const [before = ''] = /\S*$/.exec(data.slice(0, index)) ?? []
      const [after = ''] = /^\S*/.exec(data.slice(index)) ?? []
      // A token that is longer than a line has to break somewhere.
      if (before.length + after.length > 32) continue
      range.setStart(text, index)
      range.setEnd(text, index + word.length)
      if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) report('split across lines', word)
    }
  }

  function findOverlaps(): void {
    lines.sort((a, b) => a.top - b.top)
    for (const [index, line] of lines.entries()) {
      for (const other of lines.slice(index + 1)) {
        if (other.top >= line.bottom) break
        if (other.left < line.right - 1 && line.left < other.right - 1)
          report('overlaps other text', `${line.text} / ${other.text}`)
      }
    }
  }
}
