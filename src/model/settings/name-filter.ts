/** Selects topics or groups by name, as `--topic.filter` and `--topic.exclude` or their group counterparts do. */
export interface NameFilter {
  readonly filter: { test(name: string): boolean }
  readonly exclude: { test(name: string): boolean }
}

/** A name is selected if `filter` matches anywhere in it and `exclude` matches nowhere. */
export function selectorOf({ filter, exclude }: NameFilter): (name: string) => boolean {
  return (name) => filter.test(name) && !exclude.test(name)
}
