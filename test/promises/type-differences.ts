import ts from 'typescript-5';
import { isFurtherKind, isMissing, isSameKind, membersOf } from './unions.ts';

/**
 * The direction of a value. A value that the application reads may gain fields. A value that it passes in must still be
 * accepted, with no new required fields.
 */
export type Way = 'read' | 'given';

/** The released and the current version of something. */
export interface Pair<T> {
  readonly released: T;
  readonly today: T;
}

/** Tells the comparison where released types come from. */
export interface Origins {
  /** Whether Reeve declares the type, as opposed to a dependency. */
  isOwn(symbol: ts.Symbol): boolean;
  /** Whether applications can name the type, and so construct a value of it. */
  isExported(symbol: ts.Symbol): boolean;
  /** Whether the type is an opaque handle that applications receive and pass back, but never construct. */
  isHandle(symbol: ts.Symbol): boolean;
}

type Differences = readonly string[];

const OPPOSITE: Readonly<Record<Way, Way>> = { read: 'given', given: 'read' };
const structure = ts.TypeFlags.Object | ts.TypeFlags.Intersection;

/**
 * Finds breaking changes between released and current declarations. Types are compared structurally, so names do not
 * matter. Additions are compatible: fields, optional parameters, overloads, and new members of discriminated unions.
 */
export class TypeDifferences {
  readonly #checker: ts.TypeChecker;
  readonly #origins: Origins;
  readonly #found = new Map<string, Differences>();
  readonly #ids = new Map<ts.Type, number>();
  readonly #met = new Set<ts.Symbol>();

  constructor(checker: ts.TypeChecker, origins: Origins) {
    this.#checker = checker;
    this.#origins = origins;
  }

  /** Whether a released type has already been compared. */
  hasMet(symbol: ts.Symbol): boolean {
    return this.#met.has(symbol);
  }

  /** Returns one line per difference. `name` labels anonymous types. */
  between(types: Pair<ts.Type>, way: Way, name: string): Differences {
    const { released, today } = types;
    if (released === today) return [];
    const symbols = [released.aliasSymbol, released.symbol as ts.Symbol | undefined].filter((one) => one !== undefined);
    for (const symbol of symbols) this.#met.add(symbol);
    if ((released.flags & structure) === 0) return this.#compare(types, way, name);
    const key = `${this.#idOf(released)} ${this.#idOf(today)} ${way}`;
    const known = this.#found.get(key);
    if (known !== undefined) return known;
    // A recursive reference is assumed compatible while the rest of the type is checked.
    this.#found.set(key, []);
    const own = symbols.find((symbol) => isNamed(symbol) && this.#origins.isOwn(symbol));
    const found = [...new Set(this.#compare(types, way, own?.name ?? name))];
    this.#found.set(key, found);
    return found;
  }

  #compare(types: Pair<ts.Type>, way: Way, name: string): Differences {
    const { released, today } = types;
    if (released.isUnion() || today.isUnion()) return this.#unions(types, way, name);
    if ((released.flags & today.flags & ts.TypeFlags.TypeParameter) !== 0) return [];
    if ((released.flags & structure) === 0 || (today.flags & structure) === 0) return this.#assigned(types, way, name);
    const symbol = released.symbol as ts.Symbol | undefined;
    const isForeign = symbol !== undefined && isNamed(symbol) && !this.#origins.isOwn(symbol);
    if (isForeign || this.#checker.isTupleType(released)) return this.#foreign(types, way, name);
    if (way === 'given' && symbol !== undefined && this.#origins.isHandle(symbol))
      return this.between(types, 'read', name);
    return [
      ...this.#properties(types, way, name),
      ...this.#indexes(types, way, name),
      ...this.#signatures({ released: released.getCallSignatures(), today: today.getCallSignatures() }, way, name),
      ...this.#constructors(types, name),
    ];
  }

  /** Compares types without structure by assignability. Types that depend on a type parameter are compared as text. */
  #assigned({ released, today }: Pair<ts.Type>, way: Way, name: string): Differences {
    const [source, target] = way === 'read' ? [today, released] : [released, today];
    const [was, is] = [released, today].map((type) => this.#checker.typeToString(type));
    const isDeferred = (released.flags & today.flags & ts.TypeFlags.Instantiable) !== 0;
    const fits = this.#checker.isTypeAssignableTo(source, target) || (isDeferred && was === is);
    return fits ? [] : [`${name} was ${was}, is ${is}`];
  }

  #unions({ released, today }: Pair<ts.Type>, way: Way, name: string): Differences {
    const sources = membersOf(way === 'read' ? today : released);
    const targets = membersOf(way === 'read' ? released : today);
    const missing = way === 'read' ? targets.filter((target) => isMissing(this.#checker, target, sources)) : [];
    const never = missing.map((target) => `${name} is never ${this.#checker.typeToString(target)} today`);
    const other = sources.flatMap((source) => {
      const compare = (target: ts.Type) => {
        const pair = way === 'read' ? { released: target, today: source } : { released: source, today: target };
        return this.between(pair, way, name);
      };
      if (targets.some((target) => compare(target).length === 0)) return [];
      const counterpart = targets.find((target) => isSameKind(this.#checker, { source, target }));
      if (counterpart !== undefined) return compare(counterpart);
      if (way === 'read' && isFurtherKind(this.#checker, source, targets)) return [];
      return [`${name} ${way === 'read' ? 'may be' : 'may not be'} ${this.#checker.typeToString(source)} today`];
    });
    return [...never, ...other];
  }

  /** Built-in and third-party types must be the same type, with compatible type arguments. */
  #foreign(types: Pair<ts.Type>, way: Way, name: string): Differences {
    const { released, today } = types;
    const [before, after] = [released, today].map((type) => this.#checker.getTypeArguments(type as ts.TypeReference));
    const [source, target] = way === 'read' ? [today, released] : [released, today];
    const isListed = source.symbol?.name === 'Array' && target.symbol?.name === 'ReadonlyArray';
    const isSame = released.symbol === today.symbol && before?.length === after?.length;
    if (!isSame && !isListed) return this.#assigned(types, way, name);
    return (before ?? []).flatMap((argument, at) =>
      this.between({ released: argument, today: after?.[at] ?? argument }, way, name),
    );
  }

  #properties({ released, today }: Pair<ts.Type>, way: Way, name: string): Differences {
    const [before, after] = [released, today].map((type) => this.#checker.getPropertiesOfType(type).filter(isPublic));
    const fields = { released: before ?? [], today: after ?? [] };
    const byName = new Map(fields.today.map((field) => [field.name, field]));
    const counterpartOf = (field: ts.Symbol) => byName.get(field.name);
    return this.#fields(fields, { way, counterpartOf, nameOf: (field) => `${name}.${field.name}` });
  }

  /** Compares index signatures. */
  #indexes({ released, today }: Pair<ts.Type>, way: Way, name: string): Differences {
    const [was, is] = [released, today].map((type) => this.#checker.getIndexTypeOfType(type, ts.IndexKind.String));
    if (was === undefined) return [];
    return is === undefined
      ? [`${name} has no names of its own choice today`]
      : this.between({ released: was, today: is }, way, `${name}[…]`);
  }

  /** Compares properties or function parameters. */
  #fields({ released, today }: Pair<readonly ts.Symbol[]>, { way, counterpartOf, nameOf }: Fields): Differences {
    const kept = new Set<ts.Symbol>();
    const found = released.flatMap((field, at) => {
      const counterpart = counterpartOf(field, at);
      if (counterpart === undefined) return [`${nameOf(field, at)} is gone`];
      kept.add(counterpart);
      return this.#field({ released: field, today: counterpart }, way, nameOf(field, at));
    });
    if (way === 'read') return found;
    const asked = today.filter((field) => !kept.has(field) && !this.#isOptional(field));
    return [...found, ...asked.map((field) => `${nameOf(field, today.indexOf(field))} must be given today`)];
  }

  #field({ released, today }: Pair<ts.Symbol>, way: Way, name: string): Differences {
    const [before, after] = [this.#isOptional(released), this.#isOptional(today)];
    if (way === 'read' && !before && after) return [`${name} may be missing today`];
    if (way === 'given' && before && !after) return [`${name} must be given today`];
    const types = { released: this.#checker.getTypeOfSymbol(released), today: this.#checker.getTypeOfSymbol(today) };
    return this.between(types, way, name);
  }

  #signatures({ released, today }: Pair<readonly ts.Signature[]>, way: Way, name: string): Differences {
    return released.flatMap((signature, at) => {
      const tried = today.map((candidate) => this.#calls({ released: signature, today: candidate }, way, name));
      if (tried.some((differences) => differences.length === 0)) return [];
      return tried[at] ?? tried[0] ?? [`${name} cannot be called today`];
    });
  }

  #calls({ released, today }: Pair<ts.Signature>, way: Way, name: string): Differences {
    const parameters = { released: released.parameters, today: today.parameters };
    const returned = { released: released.getReturnType(), today: today.getReturnType() };
    return [
      ...this.#fields(parameters, {
        way: OPPOSITE[way],
        counterpartOf: (_parameter, at) => today.parameters[at],
        nameOf: ({ name: called }, at) => `${name}(${called.startsWith('__') ? `argument ${at + 1}` : called})`,
      }),
      ...this.between(returned, way, `${name}()`),
    ];
  }

  /** Compares only constructors that applications can call. Some take types that are not exported. */
  #constructors({ released, today }: Pair<ts.Type>, name: string): Differences {
    const canMake = ({ symbol }: ts.Type) =>
      symbol === undefined || !isNamed(symbol) || !this.#origins.isOwn(symbol) || this.#origins.isExported(symbol);
    const callable = released
      .getConstructSignatures()
      .filter(({ parameters }) => parameters.every((one) => canMake(this.#checker.getTypeOfSymbol(one))));
    return this.#signatures({ released: callable, today: today.getConstructSignatures() }, 'read', `new ${name}`);
  }

  #isOptional({ flags, valueDeclaration }: ts.Symbol): boolean {
    if (valueDeclaration === undefined || !ts.isParameter(valueDeclaration))
      return (flags & ts.SymbolFlags.Optional) !== 0;
    return this.#checker.isOptionalParameter(valueDeclaration) || valueDeclaration.dotDotDotToken !== undefined;
  }

  #idOf(type: ts.Type): number {
    const id = this.#ids.get(type) ?? this.#ids.size;
    this.#ids.set(type, id);
    return id;
  }
}

/** Describes how the fields of two types, or the parameters of two functions, correspond. */
interface Fields {
  readonly way: Way;
  counterpartOf(field: ts.Symbol, at: number): ts.Symbol | undefined;
  nameOf(field: ts.Symbol, at: number): string;
}

function isNamed({ flags }: ts.Symbol): boolean {
  return (flags & (ts.SymbolFlags.Class | ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias)) !== 0;
}

/** Excludes members that applications cannot reach: private ones, and those keyed by an unexported symbol. */
function isPublic({ name, declarations, flags }: ts.Symbol): boolean {
  const isHidden = declarations?.some(
    (one) => (ts.getCombinedModifierFlags(one) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0,
  );
  const [, symbol] = /^__@(\w+)@/.exec(name) ?? [];
  return (
    isHidden !== true &&
    (flags & ts.SymbolFlags.Prototype) === 0 &&
    !name.startsWith('#') &&
    (symbol === undefined || symbol in Symbol)
  );
}
