import { CALL, type FileImports, HOOK } from './commonjs-imports.ts';
import type { ModuleRules } from './module-rules.ts';

interface SyntaxNode {
  readonly type: string;
  /** Absent from the nodes that Babel has generated. */
  readonly start?: number;
  readonly kind?: string;
  readonly value?: unknown;
  readonly computed?: boolean;
  name?: string;
}

interface Path {
  readonly node: SyntaxNode;
  readonly type: string;
  readonly key: string | number;
  readonly parentPath: Path;
  readonly scope: { getBinding(name: string): { readonly referencePaths: readonly Path[] } | undefined };
  get(key: 'body' | 'specifiers' | 'properties' | 'arguments' | 'params'): readonly Path[];
  get(key: string): Path;
  traverse(visitor: Readonly<Record<string, (path: Path) => void>>): void;
}

interface Babel {
  readonly template: { readonly statements: { ast(code: string): SyntaxNode[] } };
}

/** `default.x` is the longest use that tells the two meanings of a default import apart. */
const DEPTH_MAX = 2;
const TRANSPARENT = /^(Await|Parenthesized|TSAs|TSSatisfies|TSNonNull)Expression$|^TSTypeAssertion$/;
const CALLING = /^(callee|superClass|tag)$/;
/** The name under which the generated code has the functions for its import declarations. */
const LOADER = '$reeveImports';
/** Babel sorts statements by this priority, and gives 3 to those that load imports. */
const HOIST_PRIORITY = 4;

/**
 * Creates a Babel plugin that routes a file's imports through `commonjs-imports.ts`, with the file's rules and with what it
 * does with each module. It leaves the text of the file's functions as it is.
 */
export function linkImports(rules: ModuleRules): (babel: Babel) => object {
  return ({ template }) => {
    const [declared, dynamic] = [new Uses(), new Uses()];
    const enter = (program: Path) =>
      program.traverse({
        ImportDeclaration: (path) => declared.addDeclaration(path),
        ExportSpecifier: (path) => declared.addExport(path),
        Import: ({ parentPath: call }) => {
          const specifier = call.get('arguments')[0]?.node.value;
          dynamic.addExpression(typeof specifier === 'string' ? specifier : '', call, []);
        },
      });
    // jiti's own plugin has run by now, and has turned the declarations into calls.
    const exit = (program: Path) => {
      for (const statement of program.get('body')) redirectGeneratedLoad(statement);
      const imports: FileImports = { rules, uses: { static: declared.list(), dynamic: dynamic.list() } };
      const header = `var ${LOADER} = globalThis[Symbol.for('${HOOK}')]({ jitiImport, require, exports }, ${JSON.stringify(JSON.stringify(imports))});
        jitiImport = ${LOADER}.dynamic; require = ${LOADER}.require;
        var ${LOADER}_jitiImport = ${LOADER}.import, ${LOADER}_require = ${LOADER}.importSync;`;
      const hoisted = template.statements.ast(header).map((node) => ({ ...node, _blockHoist: HOIST_PRIORITY }));
      (program.node as SyntaxNode & { body: SyntaxNode[] }).body.unshift(...hoisted);
    };
    return { visitor: { Program: { enter, exit } } };
  };
}

/** Matches `var a = await jitiImport('a')`, or `require('a')` in a file that is loaded synchronously. */
function redirectGeneratedLoad(statement: Path): void {
  const isVariable = statement.node.kind === 'var';
  if (statement.node.start !== undefined || !(isVariable || statement.type === 'ExpressionStatement')) return;
  const value = statement.get(isVariable ? 'declarations.0.init' : 'expression');
  const call = value.type === 'AwaitExpression' ? value.get('argument') : value;
  if (call.type !== 'CallExpression' || call.node.start !== undefined) return;
  const callee = call.get('callee').node;
  if (callee.name === 'jitiImport' || callee.name === 'require') callee.name = `${LOADER}_${callee.name}`;
}

/** Collects the members that a file reads from each module and what it calls, such as `default.x` and `default.()`. */
class Uses {
  readonly #bySpecifier = new Map<string, Set<string>>();
  /** `var a = b, b = a` is a cycle. */
  readonly #followed = new Set<SyntaxNode>();

  list(): readonly (readonly [string, readonly string[]])[] {
    return [...this.#bySpecifier].map(([specifier, uses]) => [specifier, [...uses]]);
  }

  addDeclaration(declaration: Path): void {
    const specifier = String(declaration.get('source').node.value);
    for (const imported of declaration.get('specifiers')) {
      const local = imported.get('local');
      if (imported.type === 'ImportNamespaceSpecifier') this.#addPattern(specifier, local, []);
      else if (imported.type === 'ImportDefaultSpecifier' || imported.get('imported').node.name === 'default')
        this.#addPattern(specifier, local, ['default']);
    }
  }

  addExport(exported: Path): void {
    const source = exported.parentPath.get('source').node as SyntaxNode | null;
    if (source && exported.get('local').node.name === 'default') this.#add(String(source.value), ['default']);
  }

  /** `members` lead from the module to the value of the expression. */
  addExpression(specifier: string, expression: Path, members: readonly string[]): void {
    if (!this.#add(specifier, members)) return;
    const { key, parentPath: parent } = expression;
    if (TRANSPARENT.test(parent.type)) this.addExpression(specifier, parent, members);
    else if (CALLING.test(String(key))) this.#add(specifier, [...members, CALL]);
    else if (key === 'init') this.#addPattern(specifier, parent.get('id'), members);
    else if (key === 'right' && parent.type === 'AssignmentExpression')
      this.#addPattern(specifier, parent.get('left'), members);
    else if (key === 'object' && parent.type.endsWith('MemberExpression')) this.#addMember(specifier, parent, members);
  }

  #addMember(specifier: string, access: Path, members: readonly string[]): void {
    const name = findName(access, 'property');
    if (name === 'then' && members.length === 0 && access.key === 'callee') {
      const [callback] = access.parentPath.get('arguments');
      const [parameter] = callback?.type.endsWith('FunctionExpression') ? callback.get('params') : [];
      if (parameter !== undefined) this.#addPattern(specifier, parameter, members);
    } else if (name !== undefined) this.addExpression(specifier, access, [...members, name]);
  }

  #addPattern(specifier: string, pattern: Path, members: readonly string[]): void {
    if (!this.#add(specifier, members) || this.#followed.has(pattern.node)) return;
    if (pattern.type === 'Identifier') {
      this.#followed.add(pattern.node);
      for (const reference of pattern.scope.getBinding(pattern.node.name ?? '')?.referencePaths ?? [])
        this.addExpression(specifier, reference, members);
    }
    if (pattern.type !== 'ObjectPattern') return;
    for (const property of pattern.get('properties')) {
      const name = property.type === 'ObjectProperty' ? findName(property, 'key') : undefined;
      if (name !== undefined) this.#addPattern(specifier, property.get('value'), [...members, name]);
    }
  }

  /** Returns whether the uses of this value matter too. */
  #add(specifier: string, members: readonly string[]): boolean {
    const [first] = members;
    if (first === undefined) return true;
    if (first !== 'default' && first !== CALL) return false;
    this.#bySpecifier.set(specifier, (this.#bySpecifier.get(specifier) ?? new Set<string>()).add(members.join('.')));
    return members.length < DEPTH_MAX;
  }
}

function findName(owner: Path, key: 'property' | 'key'): string | undefined {
  const { name, value } = owner.get(key).node;
  if (typeof value === 'string') return value;
  return owner.node.computed === true ? undefined : name;
}
