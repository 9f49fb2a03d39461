/** The bundler fills in the version and the commit. Both are empty when the program runs from source. */
export const buildInfo = {
  version: process.env['BUILT_VERSION'] ?? '',
  revision: process.env['BUILT_REVISION'] ?? '',
  node: process.versions.node,
}
