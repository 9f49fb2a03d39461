/** Reads PEM files as users assemble them: concatenated, indented, or with escaped line breaks. */

/**
 * Splits a PEM file into its blocks. Each block is rewritten without blanks, and with its BEGIN and END markers on
 * their own lines. This is needed because OpenSSL silently stops reading at a marker that shares a line with other
 * text. For example, `cat a.pem b.pem` produces such a line if a.pem has no final newline.
 *
 * `label` is the text after BEGIN, such as CERTIFICATE or PRIVATE KEY.
 */
export function pemBlocks(text: string) {
  const blocks: { readonly label: string; readonly pem: string }[] = []
  const parts = text.split(/-----(BEGIN|END) ([A-Z0-9 ]{1,40})-----/)
  for (let at = 1; at + 3 < parts.length; at += 3) {
    const [word, label = '', body = ''] = parts.slice(at, at + 3)
    if (word !== 'BEGIN' || parts[at + 3] !== 'END' || parts[at + 4] !== label) continue
    // An encrypted key in the legacy format has header lines, whose line breaks must be kept.
    const lines = body.includes(':') ? body.trim() : body.replaceAll(/\\[rn]|\s/g, '').replaceAll(/.{64}(?=.)/g, '$&\n')
    blocks.push({ label, pem: `-----BEGIN ${label}-----\n${lines}\n-----END ${label}-----\n` })
  }
  return blocks
}

/** The certificates or the private keys in a PEM file. Returns an empty string if there are none. */
export function pemOf(what: 'CERTIFICATE' | 'PRIVATE KEY', text: string): string {
  return pemBlocks(text)
    .filter(({ label }) => label.endsWith(what))
    .map(({ pem }) => pem)
    .join('')
}
