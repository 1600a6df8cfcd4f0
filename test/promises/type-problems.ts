import ts from 'typescript-5';
import { typeSettings } from './public-modules.ts';
import { type Origins, type Pair, TypeDifferences } from './type-differences.ts';

/** A public module, with its released and current declaration files. */
export interface ModuleFiles extends Pair<string> {
  readonly name: string;
}

type Exports = ReadonlyMap<string, ts.Symbol>;

/** A released export and the current export of the same name. */
interface Export {
  readonly name: string;
  readonly released: ts.Symbol;
  readonly today: ts.Symbol | undefined;
}

/** Returns, for each module, one line per change that breaks code written against the released types in `folder`. */
export function typeProblems(modules: readonly ModuleFiles[], folder: string): readonly (readonly string[])[] {
  const files = modules.flatMap(({ released, today }) => [released, today]);
  const program = ts.createProgram(files, typeSettings);
  const exported = modules.map(({ name, released, today }) => {
    const counterparts = exportsOf(program, today);
    return [...exportsOf(program, released)].map(
      ([called, symbol]): Export => ({
        name: `${name} ${called}`,
        released: symbol,
        today: counterparts.get(called),
      }),
    );
  });
  const origins = originsIn(program, folder, new Set(exported.flat().map(({ released }) => released)));
  const checker = program.getTypeChecker();
  const differences = new TypeDifferences(checker, origins);
  const values = exported.map((all) => all.flatMap((one) => valueProblems(checker, differences, one)));
  const types = exported.map((all) => all.flatMap((one) => typeProblemsOf(checker, differences, one)));
  return values.map((found, at) => [...new Set([...found, ...(types[at] ?? [])])]);
}

function valueProblems(checker: ts.TypeChecker, differences: TypeDifferences, one: Export): readonly string[] {
  const { name, released, today } = one;
  if (today === undefined) return [`${name} is gone`];
  if ((released.flags & ts.SymbolFlags.Value) === 0) return [];
  const types = { released: checker.getTypeOfSymbol(released), today: checker.getTypeOfSymbol(today) };
  return differences.between(types, 'read', name);
}

/** Checks exported types that no function uses, because applications may still name them. */
function typeProblemsOf(checker: ts.TypeChecker, differences: TypeDifferences, one: Export): readonly string[] {
  const { name, released, today } = one;
  if (today === undefined || (released.flags & ts.SymbolFlags.Type) === 0 || differences.hasMet(released)) return [];
  const types = { released: checker.getDeclaredTypeOfSymbol(released), today: checker.getDeclaredTypeOfSymbol(today) };
  return differences.between(types, 'read', name);
}

function exportsOf(program: ts.Program, file: string): Exports {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(file);
  const symbol = source === undefined ? undefined : checker.getSymbolAtLocation(source);
  if (symbol === undefined) throw new Error(`${file} is no module`);
  const original = (one: ts.Symbol) => ((one.flags & ts.SymbolFlags.Alias) === 0 ? one : checker.getAliasedSymbol(one));
  return new Map(checker.getExportsOfModule(symbol).map((one) => [one.name, original(one)]));
}

function originsIn(program: ts.Program, folder: string, exported: ReadonlySet<ts.Symbol>): Origins {
  const handles = handlesIn(program, folder);
  return {
    isOwn: ({ declarations }) => declarations?.some((one) => one.getSourceFile().fileName.startsWith(folder)) === true,
    isExported: (symbol) => exported.has(symbol),
    isHandle: (symbol) => handles.has(symbol),
  };
}

/** Returns the released classes and the interfaces that they implement. */
function handlesIn(program: ts.Program, folder: string): ReadonlySet<ts.Symbol> {
  const checker = program.getTypeChecker();
  const files = program.getSourceFiles().filter(({ fileName }) => fileName.startsWith(folder));
  const classes = files.flatMap((file) => file.statements.filter(ts.isClassDeclaration));
  const bases = classes.flatMap(({ heritageClauses }) => (heritageClauses ?? []).flatMap(({ types }) => [...types]));
  return new Set([...classes, ...bases].map((one) => checker.getTypeAtLocation(one).symbol));
}
