/** Parses month names, which Java and journald write in the machine's language. */

const english = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']
const languages = ['en', 'de', 'fr', 'es', 'it', 'nl', 'pt', 'pl', 'sv', 'da', 'nb']
/** Twelve names per language. Built on first use, because loading the locales takes milliseconds. */
let fullNames: readonly string[] | undefined

/** 1 to 12 for `Nov`, `November`, `Dez` or `déc`; 0 for any other word. */
export function monthOf(name: string): number {
  const index = english.indexOf(name.slice(0, 3))
  if (index >= 0) return index + 1
  fullNames ??= languages.flatMap((language) => {
    const format = new Intl.DateTimeFormat(language, { month: 'long', timeZone: 'UTC' })
    return english.map((_, month) => format.format(Date.UTC(2024, month, 15)).toLowerCase())
  })
  const prefix = name.toLowerCase()
  return (fullNames.findIndex((month) => month.startsWith(prefix)) % english.length) + 1
}
