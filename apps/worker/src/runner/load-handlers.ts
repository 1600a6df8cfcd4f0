import { pathToFileURL } from 'node:url';
import { CodedError, messageOf } from '@reeve/base';
import { describeThrown, type HostedHandler, type WorkerHooks } from '@reeve/execution/runtime';
import {
  type Handler,
  handlersOf,
  isHandler,
  isWorkerDefinition,
  type WorkerDefinition,
} from '@reeve/sdk-core/handlers';
import { isInstance } from '@reeve/sdk-core/in-handler';

export interface ModuleFacts {
  readonly code: 'module_unloadable' | 'module_empty' | 'handler_duplicate';
  readonly module: string;
}

/** A handler module cannot be loaded. */
export class ModuleError extends CodedError<ModuleFacts> {}

const REASON_CHARACTERS_MAX = 500;
/** Matches the location of the first stack frame outside Node and node_modules. */
const FRAME = /^ +at (?:async )?(?:.*\()?((?!node:|.*\/node_modules\/)[^()\s]+:\d+:\d+)\)?$/m;
const TYPESCRIPT = /\.(?:[cm]?tsx?|jsx)$/;

/** Loads modules and collects their handlers by name. Then starts the worker definitions among them, in order. */
export async function loadHandlers(
  modules: readonly string[],
  hooks: WorkerHooks,
): Promise<ReadonlyMap<string, HostedHandler>> {
  const handlers = new Map<string, HostedHandler>();
  const definitions = new Map<string, WorkerDefinition>();
  const moduleByName = new Map<string, string>();
  for (const module of modules) {
    const namespace = await load(module);
    const definition = findDefinition(module, namespace);
    if (definition !== undefined) definitions.set(module, definition);
    for (const [name, handler] of definition === undefined
      ? findHandlers(module, namespace)
      : hooks.attach(definition)) {
      const other = moduleByName.get(name);
      if (other !== undefined) {
        const message = `The handler "${name}" is exported by both ${other} and ${module}. Rename one of them.`;
        throw new ModuleError({ code: 'handler_duplicate', module }, message);
      }
      moduleByName.set(name, module);
      handlers.set(name, handler);
    }
  }
  for (const [module, definition] of definitions) {
    await hooks.start(definition).catch((cause: unknown) => {
      throw new ModuleError({ code: 'module_unloadable', module }, `Cannot start ${module}: ${messageOf(cause)}`, {
        cause,
      });
    });
  }
  return handlers;
}

async function load(module: string): Promise<Record<string, unknown>> {
  try {
    if (!TYPESCRIPT.test(module)) return await import(pathToFileURL(module).href);
    // Loaded lazily: most workers need no compiler, and runners must start fast.
    const { importTypeScript } = await import('./typescript/import-typescript.ts');
    const exported = await importTypeScript(module);
    // With `export =`, the module is its own default export.
    if (isHandler(exported) || isWorkerDefinition(exported)) return { default: exported };
    return typeof exported === 'function' ? { default: exported, ...(exported as object) } : exported;
  } catch (error) {
    const message = `Cannot load ${module}: ${describeLoadError(error)}`;
    throw new ModuleError({ code: 'module_unloadable', module }, message, { cause: error });
  }
}

/** The error and its location, on one line. */
function describeLoadError(error: unknown): string {
  if (!(error instanceof Error)) return oneLine(describeThrown(error));
  const location = FRAME.exec(error.stack ?? '')?.[1];
  const reason = oneLine(`${error.name}: ${error.message}`);
  return location === undefined ? reason : `${reason} (${location})`;
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ').slice(0, REASON_CHARACTERS_MAX);
}

/** The worker definition that a module exports. It replaces the module's other exports. */
function findDefinition(module: string, namespace: Record<string, unknown>): WorkerDefinition | undefined {
  const exports = flattenExports(namespace, LEVELS_MAX);
  if (isWorkerDefinition(exports.default)) return exports.default;
  const [definition, other] = new Set(Object.values(exports).filter(isWorkerDefinition));
  if (other === undefined) return definition;
  const message = `${module} exports several worker definitions. Make one of them the default export.`;
  throw new ModuleError({ code: 'module_unloadable', module }, message);
}

function findHandlers(module: string, namespace: Record<string, unknown>): ReadonlyMap<string, Handler> {
  const exports = flattenExports(namespace, LEVELS_MAX);
  const found = handlersOf(exports);
  if (found.size > 0) return found;
  const isNameless = typeof exports.default === 'function' || isHandler(exports.default);
  const message = isNameless
    ? `The default export of ${module} has no name. Write "export default async function resize", or use a named export.`
    : `${module} exports no handler. Export a function, or the result of handler() from "reeve".`;
  throw new ModuleError({ code: 'module_empty', module }, message);
}

/** Compiled CommonJS nests the default export one level deeper. */
const LEVELS_MAX = 2;

/** The exports of a module, including the members of a default-exported object. */
function flattenExports(namespace: Record<string, unknown>, levels: number): Record<string, unknown> {
  // Newer versions of Node add `module.exports` to the namespace of a CommonJS module.
  const { default: main, 'module.exports': _, ...named } = namespace;
  const isNamespace =
    typeof main === 'object' && main !== null && !isHandler(main) && !isWorkerDefinition(main) && levels > 0;
  return {
    ...(isNamespace ? flattenExports(toMembers(main), levels - 1) : { default: main }),
    ...named,
  };
}

/** The functions of a class instance are its helpers and dependencies. */
function toMembers(value: object): Record<string, unknown> {
  const members = Object.entries(value);
  return Object.fromEntries(isInstance(value) ? members.filter(([, member]) => typeof member !== 'function') : members);
}
