/** The names and the number of the clusters that one process watches. Together these clusters are called a fleet. */

/**
 * The most clusters that one process watches. It is twice the largest number for which memory and CPU are measured.
 * More clusters belong in more processes.
 */
export const maxClusters = 200

export const clusterNameRule = 'up to 63 letters, digits and . _ -, beginning with a letter or a digit'

/**
 * A valid cluster name. Such a name needs no escaping in a URL's path, a file name, a label value or a shell command.
 */
export const clusterNamePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/

export function isClusterName(name: string): boolean {
  return clusterNamePattern.test(name)
}

/** The most cluster names that a message lists. More would push the instruction that follows them off the screen. */
const maxListedNames = 20

/** `payments, search`, for a message that asks the user to choose. */
export function clusterNamesText(names: readonly string[]): string {
  const more = names.length > maxListedNames ? ` and ${names.length - maxListedNames} more` : ''
  return `${names.toSorted().slice(0, maxListedNames).join(', ')}${more}`
}

/** The path below which a fleet serves the routes of one cluster. */
export function clusterPath(name: string): string {
  return `/clusters/${name}`
}
