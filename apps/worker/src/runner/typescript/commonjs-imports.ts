import { types } from 'node:util';

type Namespace = Record<PropertyKey, unknown>;
type Import = (...args: unknown[]) => Promise<Namespace>;

const HOOK = 'reeve.named-imports';
/** jiti starts each ES module with this directive, which has to stay first. */
const DIRECTIVE = '"use strict";';

/**
 * Makes `import { chunk } from 'lodash'` work in the code that jiti has generated, as it does in tsc's CommonJS output.
 * Node.js exposes only those exports of a CommonJS module that it can detect without running it.
 */
export function withNamedImports(code: string): string {
  if (!code.startsWith(DIRECTIVE)) return code;
  return `${DIRECTIVE}jitiImport = globalThis[Symbol.for('${HOOK}')](jitiImport);${code.slice(DIRECTIVE.length)}`;
}

function addUndetectedExports(namespace: Namespace): Namespace {
  if (!types.isModuleNamespaceObject(namespace)) return namespace;
  const exported = Object(namespace.default) as Namespace;
  // A `then` would make the namespace a promise.
  const isUndetected = (key: PropertyKey) => !(key in namespace) && key !== 'then';
  if (!Object.keys(exported).some(isUndetected)) return namespace;
  return new Proxy(namespace, { get: (_, key) => (isUndetected(key) ? exported : namespace)[key] });
}

Reflect.set(
  globalThis,
  Symbol.for(HOOK),
  (load: Import): Import =>
    async (...args) =>
      addUndetectedExports(await load(...args)),
);
