import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { expect, test } from '@jest/globals';
import { TestProcess, thisBuild } from '@reeve/testkit';
import ts from 'typescript-5';
import { listChunks } from '../bundle.ts';

// The type checker cannot see that a CommonJS library, imported lazily, has only a default export in the bundle.
// The commands themselves are run by ../roles, which fails if one is missing from its table.

/** One `import()` in the bundle. `names` is undefined if the module is stored or passed on as a whole. */
interface LazyImport {
  readonly from: string;
  readonly target: string;
  readonly names: readonly string[] | undefined;
}

const dist = join(thisBuild.directory, 'dist');

function findLazyImports(from: string): readonly LazyImport[] {
  const text = readFileSync(from, 'utf8');
  if (!text.includes('import(".')) return [];
  const found: LazyImport[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
      const [specifier] = node.arguments;
      if (specifier !== undefined && ts.isStringLiteral(specifier) && specifier.text.startsWith('.')) {
        found.push({ from, target: join(dirname(from), specifier.text), names: findUsedNames(node) });
      }
    }
    node.forEachChild(visit);
  };
  visit(ts.createSourceFile(from, text, ts.ScriptTarget.Latest, true));
  return found;
}

/** Handles `(await import()).name`, `{ name } = await import()` and `[{ name }] = await Promise.all([import()])`. */
function findUsedNames(call: ts.CallExpression): readonly string[] | undefined {
  const list = ts.isArrayLiteralExpression(call.parent) ? call.parent : undefined;
  const awaited = list?.parent.parent ?? call.parent;
  if (!ts.isAwaitExpression(awaited)) return undefined;
  const user = ts.isParenthesizedExpression(awaited.parent) ? awaited.parent.parent : awaited.parent;
  if (ts.isPropertyAccessExpression(user)) return [user.name.text];
  if (!ts.isVariableDeclaration(user)) return undefined;
  const element = list && ts.isArrayBindingPattern(user.name) ? user.name.elements[list.elements.indexOf(call)] : user;
  if (element === undefined || ts.isOmittedExpression(element) || !ts.isObjectBindingPattern(element.name)) {
    return undefined;
  }
  return element.name.elements.map(({ propertyName, name }) => (propertyName ?? name).getText());
}

/** Loads the modules in a plain Node process, and returns the exports of each. */
async function loadExports(files: readonly string[]): Promise<Readonly<Record<string, readonly string[]>>> {
  const script = `
    const { pathToFileURL } = await import('node:url');
    const exports = {};
    for (const file of process.argv.slice(1)) exports[file] = Object.keys(await import(pathToFileURL(file)));
    process.stdout.write(JSON.stringify(exports));`;
  const child = new TestProcess([process.execPath, '--input-type=module', '-e', script, ...files], {});
  expect({ ...(await child.exited), stderr: child.stderr }).toMatchObject({ code: 0 });
  return JSON.parse(child.stdout);
}

test('every lazily imported module of the bundle loads, and exports the names that its importers use', async () => {
  const entries = readdirSync(dist).filter((name) => name.endsWith('.js'));
  const imports = [...entries.map((name) => join(dist, name)), ...listChunks()].flatMap(findLazyImports);
  expect(imports.filter(({ names }) => names !== undefined).length).toBeGreaterThan(100);
  const exports = await loadExports([...new Set(imports.map(({ target }) => target))]);
  const problems = imports.flatMap(({ from, target, names }) => {
    const exported = exports[target] ?? [];
    const site = `${relative(dist, from)} imports ${relative(dist, target)}`;
    if (names === undefined) return exported.join() === 'default' ? [`${site}: destructure its default export`] : [];
    return names.filter((name) => !exported.includes(name)).map((name) => `${site}: it does not export ${name}`);
  });
  expect(problems).toEqual([]);
});
