import { HOOK } from './commonjs-imports.ts';
import type { ModuleRules } from './module-rules.ts';

interface SyntaxNode {
  readonly type: string;
  /** Absent from the nodes that Babel has generated. */
  readonly start?: number;
  readonly kind?: string;
  name?: string;
}

interface Path {
  readonly node: SyntaxNode;
  readonly type: string;
  get(key: 'body'): readonly Path[];
  get(key: string): Path;
}

interface Babel {
  readonly template: { readonly statements: { ast(code: string): SyntaxNode[] } };
}

/** The name under which the generated code has the functions for its import declarations. */
const LOADER = '$reeveImports';
/** Babel sorts statements by this priority, and gives 3 to those that load imports. */
const HOIST_PRIORITY = 4;

/**
 * Creates a Babel plugin that routes a file's imports through `commonjs-imports.ts`, with the file's rules.
 * It leaves the text of the file's functions as it is.
 */
export function linkImports(rules: ModuleRules): (babel: Babel) => object {
  return ({ template }) => {
    // jiti's own plugin has run by now, and has turned the declarations into calls.
    const exit = (program: Path) => {
      for (const statement of program.get('body')) redirectGeneratedLoad(statement);
      const header = `var ${LOADER} = globalThis[Symbol.for('${HOOK}')]({ jitiImport, require, exports }, ${JSON.stringify(rules)});
        jitiImport = ${LOADER}.dynamic; require = ${LOADER}.require;
        var ${LOADER}_jitiImport = ${LOADER}.import, ${LOADER}_require = ${LOADER}.importSync;`;
      const hoisted = template.statements.ast(header).map((node) => ({ ...node, _blockHoist: HOIST_PRIORITY }));
      (program.node as SyntaxNode & { body: SyntaxNode[] }).body.unshift(...hoisted);
    };
    return { visitor: { Program: { exit } } };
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
