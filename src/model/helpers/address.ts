/** Where a broker listens. */
export interface Address {
  readonly host: string
  readonly port: number
}

/** Formats `host:port`, with IPv6 in brackets. This text is the key of a target in maps, and the label `address`. */
export function addressText({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** The inverse of `addressText`. */
export function parseAddressText(text: string): Address {
  const colon = text.lastIndexOf(':')
  const host = text.slice(0, colon)
  return {
    host: host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host,
    port: Number(text.slice(colon + 1)),
  }
}
