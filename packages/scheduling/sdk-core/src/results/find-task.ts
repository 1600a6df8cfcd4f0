import { readKeys } from '@reeve/task-store';
import { fanOutHandler, isUniqueKey, type TaskId, UNIQUE_KEY_RULE, workflowHandler } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReeveSession } from '../connection/session-access.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';
import { hashUniqueKey } from '../submit/unique-options.ts';
import { requireFields } from './task-filter.ts';

/** A deduplication key, and exactly one of `handler`, `workflow` and `scope` to say where it is unique. */
export interface FindQuery {
  /** The key of the task's `unique` or `debounce` option. */
  readonly unique: string;
  /** The task's handler, or its name. */
  readonly handler?: string | { readonly name: string } | undefined;
  /** The name of the workflow. */
  readonly workflow?: string | undefined;
  /** `all` for a key that was submitted with that scope, or `commands` for the key of a command. */
  readonly scope?: 'all' | 'commands' | undefined;
}

/** Returns the task that last took a key, unless it was deleted. */
export async function findTask(
  { connection, layout }: ReeveSession,
  query: FindQuery,
  options?: CallOptions,
): Promise<TaskId | undefined> {
  requireFields(query, 'field', ['unique', 'handler', 'workflow', 'scope']);
  if (!isUniqueKey(query.unique))
    throw invalidArgument(`Invalid deduplication key ${quoteValue(query.unique)}.`, {
      advice: `Use ${UNIQUE_KEY_RULE}.`,
    });
  const hashes = listScopes(query).map((scope) => hashUniqueKey(query.unique, scope));
  const keys = await connection.run((client, request) => readKeys(client, { layout, hashes }, request), options);
  const holders = [...keys.values()]
    .filter(({ task }) => task !== 'gone')
    .sort((a, b) => (a.taskId < b.taskId ? 1 : -1));
  return (holders.find(({ task }) => task !== 'finished') ?? holders[0])?.taskId;
}

/** Debounced, sharded and broadcast tasks of a handler each have their own scope. */
function listScopes({ handler, workflow, scope }: FindQuery): readonly (readonly string[])[] {
  const name = workflow ?? (typeof handler === 'string' ? handler : handler?.name);
  if ([handler, workflow, scope].filter((given) => given !== undefined).length === 1) {
    if (scope === 'all') return [['all']];
    if (scope === 'commands') return [['command'], ['debounce-command']];
    if (typeof name === 'string' && name !== '') {
      const names =
        workflow === undefined
          ? [name, fanOutHandler('shards', name), fanOutHandler('hosts', name)]
          : [workflowHandler(name)];
      return names.flatMap((one) => ['handler', 'debounce'].map((kind) => [kind, one]));
    }
  }
  throw invalidArgument('A lookup by deduplication key requires exactly one of a handler, a workflow and a scope.', {
    advice: 'Name the handler or workflow of the task, or give the scope "all" or "commands".',
  });
}
