/**
 * Uses the TypeScript compiler to enumerate JSON keys that appear only in rare states, and tables that cannot be
 * imported without running the program. Declarations are found by their content, so source files may move.
 */
import * as ast from 'typescript/ast'
import {
  API,
  ModuleKind,
  TypeFlags,
  type Checker,
  type Program,
  type RawCompilerOptions,
  type Type,
} from 'typescript/sync'

const options: RawCompilerOptions = {
  module: ModuleKind.NodeNext,
  lib: ['lib.esnext.d.ts'],
  types: [],
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
}

/** The compiler runs in a process of its own, which ends when this object is disposed. */
export class Compiled implements Disposable {
  readonly #api = new API()
  readonly #program: Program
  readonly #checker: Checker
  readonly #main: string
  readonly #jsonTypes: string

  /** `main`: the program's entry point. `jsonTypes`: a file whose interface has a member for each JSON document. */
  constructor(main: string, jsonTypes: string) {
    this.#main = main
    this.#jsonTypes = jsonTypes
    this.#program = this.#api.createProgram([main, jsonTypes], options)
    this.#checker = this.#program.getProject().checker
  }

  [Symbol.dispose](): void {
    this.#api.close()
  }

  /** `status nodes[].name` for a key, `status level = ok` for each enumerated value. */
  jsonKeys(): readonly string[] {
    const documents = this.#nodesOf(this.#jsonTypes).filter(ast.isPropertySignatureDeclaration)
    return documents.flatMap((member) => {
      const name = member.name.getText().replaceAll("'", '')
      return this.#pathsOf(this.#checker.getTypeAtLocation(member), '').map((path) => `${name} ${path}`)
    })
  }

  /** The keys of `--web.config.file`, from the schema that checks it. */
  webConfigKeys(): readonly string[] {
    const declarations = this.#projectNodes().filter(ast.isVariableDeclaration)
    return declarations
      .filter((node) => ast.isSourceFile(node.parent.parent.parent) && node.getText().includes('tls_server_config:'))
      .flatMap((node) => this.#checker.getTypeAtLocation(node).getProperty('_output') ?? [])
      .flatMap((output) => this.#pathsOf(this.#checker.getTypeOfSymbol(output), ''))
  }

  /** The keys of the table `commands` of the entry point. */
  subcommands(): readonly string[] {
    const declarations = this.#nodesOf(this.#main).filter(ast.isVariableDeclaration)
    const table = declarations.find(({ name }) => name.getText() === 'commands')?.initializer
    if (table === undefined || !ast.isObjectLiteralExpression(table)) return []
    return table.properties.flatMap((each) => ('name' in each ? each.name.getText().replaceAll("'", '') : []))
  }

  /** Environment variables that the code reads by name: `env['NAME']`, or `read('AWS_NAME')`. */
  namedVariables(): readonly string[] {
    const isRead = ({ parent, text }: ast.StringLiteral): boolean =>
      ast.isElementAccessExpression(parent) || (ast.isCallExpression(parent) && text.startsWith('AWS_'))
    const literals = this.#projectNodes().filter(ast.isStringLiteral).filter(isRead)
    // The bundler replaces BUILT_*.
    return literals.map(({ text }) => text).filter((text) => /^(?!BUILT_)[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$/.test(text))
  }

  #pathsOf(type: Type, path: string): readonly string[] {
    if (type.flags & TypeFlags.Any) throw new Error(`the compiler does not know the type at "${path}"`)
    if (type.isUnionType()) return type.getTypes().flatMap((member) => this.#pathsOf(member, path))
    if (type.isStringLiteralType()) return [`${path} = ${type.value}`]
    if (this.#checker.isArrayLikeType(type)) {
      const item = type.getNumberIndexType()
      return item === undefined ? [] : this.#pathsOf(item, `${path}[]`)
    }
    if (!(type.flags & (TypeFlags.Object | TypeFlags.Intersection))) return []
    return type.getProperties().flatMap((property) => {
      // The compiler's name for a property whose key is a symbol. JSON omits those.
      if (property.name.startsWith('__@')) return []
      const below = path === '' ? property.name : `${path}.${property.name}`
      return [below, ...this.#pathsOf(this.#checker.getTypeOfSymbol(property), below)]
    })
  }

  #projectNodes(): readonly ast.Node[] {
    const projectFiles = this.#program.getSourceFileNames().filter((name) => !/\.d\.[cm]?ts$/.test(name))
    return projectFiles.flatMap((name) => this.#nodesOf(name))
  }

  #nodesOf(fileName: string): readonly ast.Node[] {
    const file = this.#program.getSourceFile(fileName)
    if (file === undefined) throw new Error(`${fileName} does not exist`)
    const nodes: ast.Node[] = []
    const visit = (node: ast.Node): void => {
      nodes.push(node)
      node.forEachChild(visit)
    }
    visit(file)
    return nodes
  }
}
