import { posix } from 'node:path';
import ts from 'typescript-5';
import type { Violation } from './style-rules.ts';

/** Reads a source file of the repository by its path; undefined when there is none. */
type ReadSource = (path: string) => string | undefined;

/** Every name that an entry point exports without a doc comment at its declaration, wherever in the package that is. */
export function undocumentedExports(entries: readonly string[], read: ReadSource): Violation[] {
  const program = createProgram(entries, read);
  const checker = program.getTypeChecker();
  const isDocumented = (symbol: ts.Symbol) => {
    const isReExport = symbol.flags & ts.SymbolFlags.Alias && !symbol.declarations?.some(ts.isNamespaceExport);
    const { declarations } = isReExport ? checker.getAliasedSymbol(symbol) : symbol;
    // A name of another package is documented there. Overloads and merged declarations share one comment.
    return declarations === undefined || declarations.some(hasDocComment);
  };
  return entries.flatMap((path) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(path) as ts.SourceFile) as ts.Symbol;
    return checker
      .getExportsOfModule(module)
      .filter((symbol) => !isDocumented(symbol))
      .map(({ name }) => ({
        rule: 'undocumented-export',
        path,
        line: 1,
        message: `${name} is public and has no doc comment`,
      }));
  });
}

/** Follows only relative imports. */
function createProgram(entries: readonly string[], read: ReadSource): ts.Program {
  const options = { noLib: true, types: [] };
  const host = ts.createCompilerHost(options);
  host.readFile = read;
  host.getCurrentDirectory = () => '';
  host.resolveModuleNameLiterals = (literals, importer) =>
    literals.map(({ text }) => ({
      resolvedModule: text.startsWith('.')
        ? { resolvedFileName: posix.join(posix.dirname(importer), text), extension: ts.Extension.Ts }
        : undefined,
    }));
  return ts.createProgram(entries, options, host);
}

function hasDocComment(declaration: ts.Node): boolean {
  const statement = ts.findAncestor(declaration, ({ parent }) => ts.isSourceFile(parent)) ?? declaration;
  return ts.getJSDocCommentsAndTags(statement).some((comment) => comment.getText().length > '/** */'.length);
}
