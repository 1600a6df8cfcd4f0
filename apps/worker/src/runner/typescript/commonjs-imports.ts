/* Gives the code that jiti has generated the same view of CommonJS modules as tsc's output has. */

import { existsSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { isAbsolute } from 'node:path';
import { types } from 'node:util';
import { type ImportRule, isInEsPackage, type ModuleRules } from './module-rules.ts';

type Namespace = Record<PropertyKey, unknown>;
type Import = (specifier: string) => Promise<unknown>;

interface JitiRequire {
  (specifier: string): unknown;
  resolve(specifier: string, options: { readonly conditions: readonly string[] }): string;
}

/** What `link-imports.ts` has found out about a file. */
export interface FileImports {
  readonly rules: ModuleRules;
  /** By specifier. All computed specifiers share the empty one. */
  readonly uses: Readonly<Record<keyof ModuleRules, readonly (readonly [string, readonly string[]])[]>>;
}

interface ImportSite {
  readonly kind: keyof ModuleRules;
  readonly rule: ImportRule;
  readonly uses: readonly string[];
  readonly file: string;
}

export const HOOK = 'reeve.imports';
/** Stands for a call, `new` or `extends` in a use. */
export const CALL = '()';

const nodeRequire = createRequire(import.meta.url);

const DATA_OR_SOURCE = /\.(json|[cm]?tsx?)$/;
/** The `exports` of the files that were compiled here. */
const projectExports = new WeakSet<object>();

/** The variables that jiti gives to each file. */
interface ModuleScope {
  readonly jitiImport: Import;
  readonly require: JitiRequire;
  readonly exports: object;
}

function link({ jitiImport, require: jitiRequire, exports }: ModuleScope, json: string): object {
  projectExports.add(exports);
  const { rules, uses } = JSON.parse(json) as FileImports;
  const toSite = (specifier: string, kind: keyof ModuleRules): ImportSite => {
    const used = new Map(uses[kind]);
    const file = resolve(jitiRequire, specifier, rules[kind].condition);
    return { kind, rule: rules[kind], uses: used.get(specifier) ?? used.get('') ?? [], file };
  };
  const importAs = (kind: keyof ModuleRules) => async (specifier: string) => {
    const site = toSite(specifier, kind);
    return toImported(await jitiImport(site.file), site);
  };
  return {
    import: importAs('static'),
    dynamic: importAs('dynamic'),
    importSync(specifier: string) {
      const site = toSite(specifier, 'static');
      return toImported(requireFile(jitiRequire, site.file), site);
    },
    require: new Proxy(jitiRequire, {
      apply: (_, __, [specifier]) => requireFile(jitiRequire, resolve(jitiRequire, specifier, 'require')),
    }),
  };
}

/** Like Node.js and unlike jiti, honours `module-sync`, with which a package such as Reeve has one instance for both. */
function resolve(jitiRequire: JitiRequire, specifier: string, condition: ImportRule['condition']): string {
  if (isBuiltin(specifier) || specifier.startsWith('data:')) return specifier;
  try {
    return jitiRequire.resolve(specifier, { conditions: ['node', 'module-sync', condition] });
  } catch {
    // Loading it reports the error.
    return specifier;
  }
}

/** jiti would compile a second instance of an ES module, so it gets only those that Node.js cannot load. */
function requireFile(jitiRequire: JitiRequire, file: string): unknown {
  const isEsModule = file.endsWith('.mjs') || (file.endsWith('.js') && isInEsPackage(file));
  if (!isAbsolute(file) || !isEsModule) return jitiRequire(file);
  try {
    return nodeRequire(file);
  } catch {
    return jitiRequire(file);
  }
}

/** jiti returns Node's namespace for a module that it imports, and `module.exports` for one that it compiles or finds cached. */
function toImported(loaded: unknown, site: ImportSite): unknown {
  const { kind, rule, uses, file } = site;
  if (projectExports.has(loaded as object) && isCompiledEsModule(loaded)) {
    // For an ES module, tsc types the default import of a `.cts` file as its `module.exports`.
    if (rule.default !== 'exports' || !file.endsWith('.cts')) return loaded;
    return toNamespace(loaded, { main: choose([loaded.default, loaded], uses), isBare: true, uses });
  }
  const isNamespace = types.isModuleNamespaceObject(loaded);
  const exported = isNamespace ? (loaded as Namespace).default : loaded;
  if (isNamespace && !isCommonJs(file, exported)) return addMembersOfDefault(loaded as Namespace);
  // The result of `import()` is often passed on, to code that may read its `default`.
  const isBare =
    (rule.namespace === 'exports' && kind === 'static') || uses.includes(CALL) || DATA_OR_SOURCE.test(file);
  return toNamespace(exported, { main: chooseDefault(exported, site), isBare, uses });
}

function isCommonJs(file: string, defaultExport: unknown): boolean {
  if (isBuiltin(file)) return true;
  const cached = nodeRequire.cache[file] ?? (existsSync(file) ? nodeRequire.cache[realpathSync(file)] : undefined);
  return cached !== undefined && cached.exports === defaultExport;
}

function isCompiledEsModule(exported: unknown): exported is Namespace {
  return Boolean((exported as Namespace | null | undefined)?.__esModule);
}

function chooseDefault(exported: unknown, { rule, uses }: ImportSite): unknown {
  const hasOwnDefault = isCompiledEsModule(exported) || rule.default === 'property';
  const inner = hasOwnDefault ? (Object(exported) as Namespace).default : undefined;
  if (inner === undefined) return exported;
  return choose(rule.default === 'exports' ? [exported, inner] : [inner, exported], uses);
}

/**
 * Returns the first candidate for a default import, unless the file is evidently written for the other. Handlers for
 * release 1.2, which gave them `module.exports`, contain `new pkg.default()` or `const { a } = pkg`.
 */
function choose([preferred, other]: readonly [unknown, unknown], uses: readonly string[]): unknown {
  const members = uses.flatMap((use) => /^default\.(.*)/.exec(use)?.[1] ?? []);
  const has = (value: unknown, member: string) =>
    member === CALL ? typeof value === 'function' : member in Object(value);
  const hasMore = (one: unknown, than: unknown) => members.some((member) => has(one, member) && !has(than, member));
  return hasMore(other, preferred) && !hasMore(preferred, other) ? other : preferred;
}

/** `main` is the default import. With `isBare`, the namespace is `module.exports` itself where that serves all uses. */
function toNamespace(
  exported: unknown,
  { main, isBare, uses }: { readonly main: unknown; readonly isBare: boolean; readonly uses: readonly string[] },
): unknown {
  const source = Object(exported) as Namespace;
  const hasMain =
    (isCompiledEsModule(exported) || isBare) && Object.hasOwn(source, 'default') && source.default === main;
  // A `then` would make the namespace a promise.
  const isThenable = 'then' in source;
  if (!isThenable && (hasMain || (isBare && !uses.includes('default')))) return exported;
  if (isBare && typeof exported === 'function' && uses.includes(CALL))
    return new Proxy(source, {
      get: (_, key) => (key === 'default' ? main : key === 'then' ? undefined : source[key]),
    });
  // Node.js exposes only the exports that it can detect without running the module, and only their first values.
  const members = Object.keys(source).map((key) => [key, { enumerable: true, get: () => source[key] }]);
  return Object.create(source, {
    ...Object.fromEntries(members),
    default: { enumerable: true, value: main },
    ...(isThenable && { ['then' as string]: { value: undefined } }),
  });
}

/** Many packages wrap their CommonJS build in an ES module that has only a default export. */
function addMembersOfDefault(namespace: Namespace): Namespace {
  const exported = Object(namespace.default) as Namespace;
  const isMissing = (key: PropertyKey) => !(key in namespace) && key !== 'then';
  if (!Object.keys(exported).some(isMissing)) return namespace;
  return new Proxy(namespace, { get: (_, key) => (isMissing(key) ? exported : namespace)[key] });
}

Reflect.set(globalThis, Symbol.for(HOOK), link);
