/*
 * Prunes declarations to what the exports of an entry use. A declaration file also imports what its other exports need,
 * which for most of Reeve's files ends at Node's types.
 */
import ts from 'typescript-5';
import { PackageError } from './package-error.ts';

/** Reads the declarations of sources. */
export interface DeclarationSource {
  read(source: string): string;
  /** Returns the source that a specifier names, or undefined for a package that the user installs. */
  resolve(specifier: string, from: string): string | undefined;
  /** Returns the specifier with which one source's declarations import another's. */
  toSpecifier(from: string, to: string): string;
}

/** A name as a module has it. `specifier` is that of the import, until it is resolved to a source. */
interface Binding {
  readonly specifier: string;
  readonly name: string;
}

interface Module {
  readonly declared: ReadonlyMap<string, readonly ts.Statement[]>;
  readonly imported: ReadonlyMap<string, Binding>;
  readonly reexported: ReadonlyMap<string, Binding>;
  readonly stars: readonly string[];
  /** The statements that are kept, by their text. */
  readonly kept: Set<string>;
}

/** Returns the text of the pruned declarations, by source. */
export function pruneDeclarations(entries: readonly string[], files: DeclarationSource): ReadonlyMap<string, string> {
  const pruner = new Pruner(files);
  for (const entry of entries) pruner.keepExports(entry);
  return pruner.toTexts();
}

class Pruner {
  readonly #files: DeclarationSource;
  readonly #modules = new Map<string, Module>();
  readonly #visited = new Set<ts.Statement>();

  constructor(files: DeclarationSource) {
    this.#files = files;
  }

  keepExports(source: string): void {
    const { declared, reexported, stars, kept } = this.#load(source);
    if (stars.length > 0) throw new PackageError(`${source} must name its exports, because its types are pruned`);
    for (const name of declared.keys()) this.#keep(source, name);
    for (const [name, binding] of reexported) kept.add(this.#link(source, binding, `export { %s as ${name} }`));
  }

  toTexts(): ReadonlyMap<string, string> {
    const used = [...this.#modules].filter(([, { kept }]) => kept.size > 0);
    return new Map(used.map(([source, { kept }]) => [source, `${[...kept].join('\n')}\nexport {};\n`]));
  }

  #keep(source: string, name: string): void {
    const { declared, imported, kept } = this.#load(source);
    const binding = imported.get(name);
    if (binding !== undefined) kept.add(this.#link(source, binding, `import { %s as ${name} }`));
    for (const statement of declared.get(name) ?? []) {
      if (this.#visited.has(statement)) continue;
      this.#visited.add(statement);
      let text = statement.getFullText().trim();
      const visit = (node: ts.Node): void => {
        if (ts.isImportTypeNode(node) && node.qualifier !== undefined) {
          const [specifier, qualifier] = [node.argument.getText(), node.qualifier.getText()];
          const found = this.#follow(source, { specifier: specifier.slice(1, -1), name: qualifier });
          text = text.replaceAll(`import(${specifier}).${qualifier}`, `import('${found.specifier}').${found.name}`);
        } else if (ts.isIdentifier(node) && isReference(node)) this.#keep(source, node.text);
        node.forEachChild(visit);
      };
      visit(statement);
      kept.add(text);
    }
  }

  #link(source: string, binding: Binding, clause: string): string {
    const { specifier, name } = this.#follow(source, binding);
    return `${clause.replace('%s', name).replace(`${name} as ${name} `, `${name} `)} from '${specifier}';`;
  }

  /** Keeps the declaration behind an import, and returns the import that leads straight to it. */
  #follow(from: string, binding: Binding): Binding {
    const target = this.#files.resolve(binding.specifier, from);
    if (target === undefined) return binding;
    const found = this.#find(target, binding.name);
    if (found === undefined)
      throw new PackageError(`${from} imports ${binding.name}, which ${target} does not declare`);
    this.#keep(found.source, found.name);
    return { specifier: this.#files.toSpecifier(from, found.source), name: found.name };
  }

  #find(source: string, name: string): { readonly source: string; readonly name: string } | undefined {
    const { declared, imported, reexported, stars } = this.#load(source);
    if (declared.has(name)) return { source, name };
    const binding = reexported.get(name) ?? imported.get(name);
    for (const next of binding === undefined ? stars.map((specifier) => ({ specifier, name })) : [binding]) {
      const target = this.#files.resolve(next.specifier, source);
      const found = target === undefined ? undefined : this.#find(target, next.name);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  #load(source: string): Module {
    const module = this.#modules.get(source) ?? parseModule(source, this.#files.read(source));
    this.#modules.set(source, module);
    return module;
  }
}

/** Whether an identifier refers to a declaration, and does not name a member or a parameter. */
function isReference(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isImportTypeNode(parent)) return false;
  return ts.isQualifiedName(parent) ? parent.left === node : (parent as ts.NamedDeclaration).name !== node;
}

function parseModule(source: string, text: string): Module {
  const declared = new Map<string, readonly ts.Statement[]>();
  const [imported, reexported] = [new Map<string, Binding>(), new Map<string, Binding>()];
  const stars: string[] = [];
  for (const statement of ts.createSourceFile(`${source}.d.ts`, text, ts.ScriptTarget.Latest, true).statements) {
    if (ts.isImportDeclaration(statement) || ts.isExportDeclaration(statement)) {
      const specifier = statement.moduleSpecifier?.getText().slice(1, -1);
      const isImport = ts.isImportDeclaration(statement);
      const list = isImport ? statement.importClause?.namedBindings : statement.exportClause;
      if (specifier === undefined) continue;
      if (list === undefined && !isImport) stars.push(specifier);
      for (const { name, propertyName = name } of list !== undefined && 'elements' in list ? list.elements : [])
        (isImport ? imported : reexported).set(name.text, { specifier, name: propertyName.text });
      continue;
    }
    const parts = ts.isVariableStatement(statement) ? statement.declarationList.declarations : [statement];
    for (const part of parts) {
      const name = (part as ts.NamedDeclaration).name?.getText() ?? '';
      declared.set(name, [...(declared.get(name) ?? []), statement]);
    }
  }
  return { declared, imported, reexported, stars, kept: new Set() };
}
