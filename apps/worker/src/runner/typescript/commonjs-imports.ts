/* Gives the code that jiti has generated the same view of CommonJS modules as tsc's output has. */

import { existsSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { isAbsolute } from 'node:path';
import { types } from 'node:util';
import { HELPERS } from './compile.ts';
import { type ImportRule, isInEsPackage, type ModuleRules } from './module-rules.ts';

type Namespace = Record<PropertyKey, unknown>;
type Import = (specifier: string) => Promise<unknown>;

interface JitiRequire {
  (specifier: string): unknown;
  resolve(specifier: string, options: { readonly conditions: readonly string[] }): string;
}

interface ImportSite {
  readonly rule: ImportRule;
  readonly file: string;
}

export const HOOK = 'reeve.imports';

const nodeRequire = createRequire(import.meta.url);

/** The `exports` of the files that were compiled here. */
const projectExports = new WeakSet<object>();

/** The variables that jiti gives to each file. */
interface ModuleScope {
  readonly jitiImport: Import;
  readonly require: JitiRequire;
  readonly exports: object;
}

function link({ jitiImport, require: jitiRequire, exports }: ModuleScope, rules: ModuleRules): object {
  projectExports.add(exports);
  const toSite = (specifier: string, kind: keyof ModuleRules): ImportSite => ({
    rule: rules[kind],
    file: resolve(jitiRequire, specifier, rules[kind].condition),
  });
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
  if (specifier.startsWith(HELPERS)) return nodeRequire.resolve(specifier);
  const options = { conditions: ['node', 'module-sync', condition] };
  // With `moduleResolution: nodenext`, `./view.js` can name `view.tsx`, but jiti only tries `view.ts`.
  for (const candidate of new Set([specifier, specifier.replace(/\.js$/, '.tsx')])) {
    try {
      return jitiRequire.resolve(candidate, options);
    } catch {
      // If no candidate exists, loading the specifier reports the error.
    }
  }
  return specifier;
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
  const { rule, file } = site;
  if (projectExports.has(loaded as object) && isCompiledEsModule(loaded)) {
    // For an ES module, tsc types the default import of a `.cts` file as its `module.exports`.
    return rule.default === 'exports' && file.endsWith('.cts') ? toNamespace(loaded, rule) : loaded;
  }
  const isNamespace = types.isModuleNamespaceObject(loaded);
  const exported = isNamespace ? (loaded as Namespace).default : loaded;
  if (isNamespace && !isCommonJs(file, exported)) return addMembersOfDefault(loaded as Namespace);
  return toNamespace(exported, rule);
}

function isCommonJs(file: string, defaultExport: unknown): boolean {
  if (isBuiltin(file)) return true;
  const cached = nodeRequire.cache[file] ?? (existsSync(file) ? nodeRequire.cache[realpathSync(file)] : undefined);
  return cached !== undefined && cached.exports === defaultExport;
}

function isCompiledEsModule(exported: unknown): exported is Namespace {
  return Boolean((exported as Namespace | null | undefined)?.__esModule);
}

function toDefaultImport(exported: unknown, rule: ImportRule): unknown {
  const hasOwnDefault = rule.default === 'property' || (rule.default === 'interop' && isCompiledEsModule(exported));
  return (hasOwnDefault ? (Object(exported) as Namespace).default : undefined) ?? exported;
}

function toNamespace(exported: unknown, rule: ImportRule): unknown {
  const main = toDefaultImport(exported, rule);
  const source = Object(exported) as Namespace;
  // A `then` would make the namespace a promise.
  const isThenable = 'then' in source;
  if (!isThenable && Object.hasOwn(source, 'default') && source.default === main) return exported;
  // Without `esModuleInterop`, `import * as x` is `module.exports`, which code calls, iterates or changes.
  if (typeof exported === 'function' || Array.isArray(exported) || rule.default === 'property')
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
