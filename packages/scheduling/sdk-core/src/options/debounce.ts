import { debounceLimitKey, isUniqueKey, KEYS_MAX, type TaskSpec, UNIQUE_KEY_RULE } from '@reeve/tasks';
import { invalid, quoteValue } from '../submit/argument-checks.ts';
import { hashUniqueKey } from '../submit/unique-options.ts';
import { parseDurationOption } from './resolve-options.ts';
import type { TaskOptions } from './submit-options.ts';

const FIELDS = ['key', 'wait', 'maxWait'];
const EXAMPLE = "Example: debounce: { key: 'user-42', wait: '5s', maxWait: '1m' }.";

/**
 * Makes a task debounced. Its deduplication key replaces the task that still waits, and its serial key keeps it from
 * starting during an earlier run. It cannot be retried once a newer task exists, or its older payload would run last.
 *
 * @throws ReeveError `invalid_task`
 */
export function withDebounce(spec: TaskSpec, options: TaskOptions): TaskSpec {
  const { key, waitMs, maxWaitMs } = parseDebounce(options);
  const { work, keys = [], submittedAt } = spec;
  if (keys.length >= KEYS_MAX)
    throw invalid(`A debounced task can have at most ${KEYS_MAX - 1} concurrency keys; got ${keys.length}.`);
  const hash = hashUniqueKey(key, work.kind === 'handler' ? ['debounce', work.handler] : ['debounce-command']);
  const limit = maxWaitMs === undefined ? {} : { replaceWithinMs: maxWaitMs };
  return {
    ...spec,
    notBefore: waitMs === 0 ? 0 : submittedAt + waitMs,
    keys: [...keys, debounceLimitKey(hash)],
    unique: { key, hash, while: 'waiting', ifTaken: 'replace', latestOnly: true, ...limit, debounceMs: waitMs },
  };
}

function parseDebounce({ debounce, unique, delayMs, runAt }: TaskOptions) {
  if (typeof debounce !== 'object' || debounce === null)
    throw invalid(`\`debounce\` must be an object; got ${quoteValue(debounce)}.`, EXAMPLE);
  const unknown = Object.keys(debounce).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined) throw invalid(`Unknown field ${quoteValue(unknown)} in \`debounce\`.`, EXAMPLE);
  const conflict = unique !== undefined ? 'unique' : delayMs ? 'delay' : runAt !== undefined ? 'runAt' : undefined;
  if (conflict !== undefined)
    throw invalid(`A task cannot have both "debounce" and "${conflict}".`, 'Remove one of them.');
  const { key, wait, maxWait } = debounce;
  if (!isUniqueKey(key))
    throw invalid(`Invalid debounce.key ${quoteValue(key)}.`, `Use ${UNIQUE_KEY_RULE}. ${EXAMPLE}`);
  const waitMs = parseDurationOption(wait, 'debounce.wait');
  const maxWaitMs = maxWait === undefined ? undefined : parseDurationOption(maxWait, 'debounce.maxWait');
  if (maxWaitMs !== undefined && maxWaitMs < waitMs)
    throw invalid(`debounce.maxWait (${maxWaitMs} ms) is shorter than debounce.wait (${waitMs} ms).`, EXAMPLE);
  return { key, waitMs, maxWaitMs };
}
