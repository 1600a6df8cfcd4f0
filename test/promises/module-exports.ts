import ts from 'typescript-5';
import { entryOf, PUBLIC_MODULES, typeSettings } from './public-modules.ts';

/** Returns the exports of each public module in a built checkout, and the members of its classes and interfaces. */
export function moduleExports(project: string): ReadonlyMap<string, readonly string[]> {
  const entries = PUBLIC_MODULES.map((name) => [name, entryOf(name, project)] as const);
  const program = ts.createProgram(
    entries.map(([, file]) => file),
    typeSettings,
  );
  const checker = program.getTypeChecker();
  return new Map(
    entries.flatMap(([name, file]) => {
      const source = program.getSourceFile(file);
      const symbol = source === undefined ? undefined : checker.getSymbolAtLocation(source);
      const exported = symbol === undefined ? [] : checker.getExportsOfModule(symbol);
      const members = exported.map((one) => [`${name} ${one.name}`, membersOf(checker, one)] as const);
      return [[name, exported.map((one) => one.name)] as const, ...members.filter(([, all]) => all.length > 0)];
    }),
  );
}

function membersOf(checker: ts.TypeChecker, exported: ts.Symbol): readonly string[] {
  const isAlias = (exported.flags & ts.SymbolFlags.Alias) !== 0;
  const symbol = isAlias ? checker.getAliasedSymbol(exported) : exported;
  if ((symbol.flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface)) === 0) return [];
  const members = checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol));
  return members.map(({ name }) => name).filter((name) => /^[a-z]\w*$/i.test(name));
}
