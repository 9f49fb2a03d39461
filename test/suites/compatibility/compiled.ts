/**
 * Uses the TypeScript compiler to enumerate JSON keys that appear only in rare states, and tables that cannot be
 * imported without running the program. Declarations are found by their content, so source files may move.
 */
import ts from 'typescript'

const options: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  target: ts.ScriptTarget.ES2022,
  lib: ['lib.es2023.d.ts'],
  types: [],
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
}

/**
 * Skips the types of all packages except zod, which defines the schemas. Loading the others would take most of the
 * time.
 */
function quickHost(): ts.CompilerHost {
  const host = ts.createCompilerHost(options)
  const cache = ts.createModuleResolutionCache(host.getCurrentDirectory(), (name) => name, options)
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone
  host.resolveModuleNameLiterals = (names, file) =>
    names.map(({ text }) =>
      text.startsWith('.') || text === 'zod'
        ? ts.resolveModuleName(text, file, options, host, cache)
        : { resolvedModule: undefined },
    )
  return host
}

export class Compiled {
  readonly #program: ts.Program
  readonly #checker: ts.TypeChecker
  readonly #main: string
  readonly #jsonTypes: string

  /** `main`: the program's entry point. `jsonTypes`: a file whose interface has a member for each JSON document. */
  constructor(main: string, jsonTypes: string) {
    this.#main = main
    this.#jsonTypes = jsonTypes
    this.#program = ts.createProgram([main, jsonTypes], options, quickHost())
    this.#checker = this.#program.getTypeChecker()
  }

  /** `status nodes[].name` for a key, `status level = ok` for each enumerated value. */
  jsonKeys(): readonly string[] {
    const documents = this.#nodesOf(this.#jsonTypes).filter(ts.isPropertySignature)
    return documents.flatMap((member) => {
      const name = member.name.getText().replaceAll("'", '')
      return this.#pathsOf(this.#checker.getTypeAtLocation(member), '').map((path) => `${name} ${path}`)
    })
  }

  /** The keys of `--web.config.file`, from the schema that checks it. */
  webConfigKeys(): readonly string[] {
    const declarations = this.#projectNodes().filter(ts.isVariableDeclaration)
    return declarations
      .filter((node) => ts.isSourceFile(node.parent.parent.parent) && node.getText().includes('tls_server_config:'))
      .flatMap((node) => this.#checker.getTypeAtLocation(node).getProperty('_output') ?? [])
      .flatMap((output) => this.#pathsOf(this.#checker.getTypeOfSymbol(output), ''))
  }

  /** The keys of the table `commands` of the entry point. */
  subcommands(): readonly string[] {
    const declarations = this.#nodesOf(this.#main).filter(ts.isVariableDeclaration)
    const table = declarations.find(({ name }) => name.getText() === 'commands')?.initializer
    if (table === undefined || !ts.isObjectLiteralExpression(table)) return []
    return table.properties.flatMap(({ name }) => name?.getText().replaceAll("'", '') ?? [])
  }

  /** Environment variables that the code reads by name: `env['NAME']`, or `read('AWS_NAME')`. */
  namedVariables(): readonly string[] {
    const isRead = ({ parent, text }: ts.StringLiteral): boolean =>
      ts.isElementAccessExpression(parent) || (ts.isCallExpression(parent) && text.startsWith('AWS_'))
    const literals = this.#projectNodes().filter(ts.isStringLiteral).filter(isRead)
    // The bundler replaces BUILT_*.
    return literals.map(({ text }) => text).filter((text) => /^(?!BUILT_)[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$/.test(text))
  }

  #pathsOf(type: ts.Type, path: string): readonly string[] {
    if (type.flags & ts.TypeFlags.Any) throw new Error(`the compiler does not know the type at "${path}"`)
    if (type.isUnion()) return type.types.flatMap((member) => this.#pathsOf(member, path))
    if (type.isStringLiteral()) return [`${path} = ${type.value}`]
    if (this.#checker.isArrayLikeType(type)) {
      const item = type.getNumberIndexType()
      return item === undefined ? [] : this.#pathsOf(item, `${path}[]`)
    }
    if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) return []
    return type.getProperties().flatMap((property) => {
      // The compiler's name for a property whose key is a symbol. JSON omits those.
      if (property.name.startsWith('__@')) return []
      const below = path === '' ? property.name : `${path}.${property.name}`
      return [below, ...this.#pathsOf(this.#checker.getTypeOfSymbol(property), below)]
    })
  }

  #projectNodes(): readonly ts.Node[] {
    const projectFiles = this.#program.getSourceFiles().filter(({ isDeclarationFile }) => !isDeclarationFile)
    return projectFiles.flatMap(({ fileName }) => this.#nodesOf(fileName))
  }

  #nodesOf(fileName: string): readonly ts.Node[] {
    const file = this.#program.getSourceFile(fileName)
    if (file === undefined) throw new Error(`${fileName} does not exist`)
    const nodes: ts.Node[] = []
    const visit = (node: ts.Node): void => {
      nodes.push(node)
      node.forEachChild(visit)
    }
    visit(file)
    return nodes
  }
}
