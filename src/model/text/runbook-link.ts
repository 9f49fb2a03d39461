/** The links to the sections of the runbook. A section is known by its heading. */

/** Builds the same anchor as GitHub, so that a link works on both. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-')
}

/** The section's path below the URL of an exporter. */
export function runbookPathOf(heading: string): string {
  return `/runbook#${anchorOf(heading)}`
}
