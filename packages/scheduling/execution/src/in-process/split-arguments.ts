import { ReeveError } from '@reeve/sdk-core/connecting';
import { defineWorker, handlersOf, isWorkerDefinition, type WorkerDefinition } from '@reeve/sdk-core/handlers';
import { requireKnownOptions } from '@reeve/sdk-core/in-handler';
import type { ProgramWorkerOptions, WorkerRunSettings } from './program-worker-options.ts';

/** The arguments of `runWorker()`, separated into what to run and how to run it. */
export interface SplitArguments {
  readonly definition: WorkerDefinition;
  readonly settings: WorkerRunSettings;
}

const SETTINGS = [
  'connect',
  'root',
  'namespace',
  'auth',
  'tls',
  'encryption',
  'logger',
  'concurrency',
  'queues',
  'name',
  'fleet',
  'release',
  'pinnedOnly',
  'labels',
  'resources',
  'devices',
  'sessionTimeoutMs',
  'startTimeoutMs',
  'graceMs',
  'drainMs',
  'resultBytesMax',
  'signals',
  'onError',
] satisfies (keyof WorkerRunSettings)[];

/** @throws ReeveError if there is no handler, or one requires its own process */
export function splitArguments(
  given: ProgramWorkerOptions | WorkerDefinition,
  more: WorkerRunSettings,
): SplitArguments {
  const { handlers, middleware, onStart, onStop, ...rest } = given;
  requireKnownOptions(rest, { of: 'runWorker()', known: [...SETTINGS, 'handlers', 'middleware', 'onStart', 'onStop'] });
  requireKnownOptions(more, { of: 'runWorker()', known: SETTINGS });
  if (isWorkerDefinition(given)) {
    // Defined again, because an application may have spread the definition and replaced parts of it.
    const { onError: _, ...settings } = rest;
    const definition = defineWorker({ handlers, middleware, onStart, onStop, onError: given.onError });
    return { definition: requireShared(definition), settings: { ...settings, ...more } };
  }
  // Plain options may hold a whole module, whose other exports are skipped.
  const found = handlersOf(handlers ?? {});
  if (found.size === 0) {
    const message = 'At least one handler is required, as in runWorker({ handlers: { resize } })';
    throw new ReeveError({ code: 'invalid_argument', advice: 'For class instances, use defineWorker().' }, message);
  }
  const definition = defineWorker({ handlers: Object.fromEntries(found), middleware, onStart, onStop });
  return { definition: requireShared(definition), settings: { ...(rest as WorkerRunSettings), ...more } };
}

function requireShared(definition: WorkerDefinition): WorkerDefinition {
  const isolated = Object.entries(definition.handlers).find(([, { isolate }]) => isolate === true);
  if (isolated === undefined) return definition;
  const advice = 'Remove "isolate", or run the handler with "reeve worker --handlers".';
  const message = `The handler "${isolated[0]}" sets "isolate", which runWorker() does not support`;
  throw new ReeveError({ code: 'invalid_argument', advice }, message);
}
