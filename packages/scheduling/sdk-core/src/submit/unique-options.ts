import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { isExpectation, isUniqueKey, isWorkflow, type TaskSpec, UNIQUE_KEY_RULE, type Work } from '@reeve/tasks';
import { requireKnownOptions } from '../options/known-options.ts';
import { invalid, quoteValue, within } from './argument-checks.ts';

/** Deduplication: at most one unfinished task per key. */
export interface UniqueOptions {
  /** The deduplication key: any string of at most 512 bytes, such as an invoice number. */
  readonly key: string;
  /**
   * `handler` (the default): the key is unique per handler, and among all commands. `all`: it is unique among all tasks
   * with this scope.
   */
  readonly scope?: 'handler' | 'all';
  /**
   * How long the task holds the key: until it finishes (`unfinished`, the default), or until it is assigned to a worker
   * (`waiting`). With `waiting`, one task can run while the next one waits with newer data.
   */
  readonly while?: 'unfinished' | 'waiting';
  /**
   * The minimum time to hold the key after the submit, in milliseconds, even if the task finishes sooner. Defaults to
   * 0.
   */
  readonly forMs?: number;
  /**
   * What to do if the key is held. `join` (the default) returns the existing task. `refuse` rejects with
   * `task_duplicate`. `replace` replaces a task that has not been assigned yet, and otherwise joins it.
   */
  readonly then?: UniqueThen;
  /**
   * The maximum debounce wait, with `then: 'replace'` and `delayMs`: the task starts at most this many milliseconds
   * after the first one that it replaced. By default, replacements can postpone it indefinitely.
   */
  readonly replaceWithinMs?: number;
  /**
   * Once a later task has taken the key, this one is superseded, and cannot be retried. Use it if each task of a key builds
   * on the one before, like the turns of a chat. Defaults to true with `then: 'replace'`, and otherwise to false.
   */
  readonly latestOnly?: boolean;
  /**
   * The id of the key's latest task as the submitter has seen it, or `none`. If another task has taken the key since, the
   * submit is a duplicate of that task, even if it has finished. With `@` and its `finishedAt`, a manual retry counts too.
   */
  readonly expectLatest?: string;
}

/** What a submit does if its deduplication key is held. */
export type UniqueThen = 'join' | 'refuse' | 'replace';

const UNIQUE_OPTIONS = {
  of: '"unique"',
  known: [
    'key',
    'scope',
    'while',
    'forMs',
    'then',
    'replaceWithinMs',
    'latestOnly',
    'expectLatest',
  ] satisfies (keyof UniqueOptions)[],
  code: 'invalid_task',
} as const;
const SCOPES = ['handler', 'all'] as const;
const WHILES = ['unfinished', 'waiting'] as const;
const THENS = ['join', 'refuse', 'replace'] as const satisfies readonly UniqueThen[];
/** The length of the SHA-256 prefix that identifies a key: 160 bits. */
const HASH_BYTES = 20;

/** Converts the `unique` option to its stored form. @throws ReeveError `invalid_task` */
export function parseUnique(given: UniqueOptions | string | undefined, work: Work): Pick<TaskSpec, 'unique'> {
  if (given === undefined) return {};
  const {
    key,
    scope = 'handler',
    while: until = 'unfinished',
    forMs = 0,
    replaceWithinMs,
    latestOnly = parseUniqueThen(given) === 'replace',
    expectLatest,
  } = normalize(given);
  if (typeof given === 'object') requireKnownOptions(given, UNIQUE_OPTIONS);
  if (!isUniqueKey(key))
    throw invalid(`Invalid deduplication key ${quoteValue(key)}.`, `A deduplication key is ${UNIQUE_KEY_RULE}.`);
  requireOneOf(scope, { name: 'unique.scope', allowed: SCOPES });
  requireOneOf(until, { name: 'unique.while', allowed: WHILES });
  within(forMs, { name: 'unique.forMs', min: 0, max: Number.MAX_SAFE_INTEGER - Date.now() });
  if (typeof latestOnly !== 'boolean')
    throw invalid(`\`unique.latestOnly\` must be true or false; got ${quoteValue(latestOnly)}.`);
  const isReplacing = parseUniqueThen(given) === 'replace';
  if (replaceWithinMs !== undefined) {
    within(replaceWithinMs, { name: 'unique.replaceWithinMs', min: 0, max: Number.MAX_SAFE_INTEGER - Date.now() });
    if (!isReplacing)
      throw invalid('`unique.replaceWithinMs` applies only to tasks that replace others.', 'Add then: "replace".');
  }
  if (expectLatest !== undefined && !isExpectation(expectLatest))
    throw invalid(
      `\`unique.expectLatest\` must be a task id, ID@FINISHED_AT or "none"; got ${quoteValue(expectLatest)}.`,
    );
  if (expectLatest !== undefined && isReplacing)
    throw invalid('`unique.expectLatest` cannot be combined with then: "replace".', 'Use "refuse" or "join".');
  return {
    unique: {
      key,
      hash: hashUniqueKey(
        key,
        scope === 'all' ? ['all'] : work.kind === 'handler' ? ['handler', work.handler] : ['command'],
      ),
      ...(scope === 'all' ? { scope } : {}),
      ...(until === 'waiting' ? { while: until } : {}),
      ...(forMs === 0 ? {} : { forMs }),
      ...(latestOnly ? { latestOnly } : {}),
      ...(expectLatest === undefined ? {} : { expectLatest }),
      ...(isReplacing ? { ifTaken: 'replace' } : {}),
      ...(replaceWithinMs === undefined ? {} : { replaceWithinMs }),
    },
  };
}

/** Returns the validated `then` option. @throws ReeveError `invalid_task` */
export function parseUniqueThen(given: UniqueOptions | string | undefined): UniqueThen {
  const options = given === undefined ? undefined : normalize(given);
  return requireOneOf(options?.then ?? 'join', { name: 'unique.then', allowed: THENS });
}

function normalize(given: UniqueOptions | string): UniqueOptions {
  if (typeof given === 'string') return { key: given };
  if (typeof given === 'object' && given !== null) return given;
  throw invalid(`\`unique\` must be a string or an object with a \`key\`; got ${quoteValue(given)}.`);
}

/** Normalizes Unicode, so that every process maps a key to the same znode. */
export function hashUniqueKey(key: string, among: readonly string[]): string {
  // Not `node:crypto`, because `reeve/outbox` validates tasks on any runtime.
  return bytesToHex(sha256(utf8ToBytes(JSON.stringify([...among, key.normalize()]))).subarray(0, HASH_BYTES));
}

function requireOneOf<T extends string>(
  value: T,
  { name, allowed }: { readonly name: string; readonly allowed: readonly T[] },
): T {
  if (allowed.includes(value)) return value;
  throw invalid(`\`${name}\` must be one of ${allowed.join(', ')}; got ${quoteValue(value)}.`);
}

/** @throws ReeveError `invalid_task` unless the submit of this task can carry a signal */
export function requireSignallable(spec: TaskSpec, ifTaken: UniqueThen): void {
  if (spec.work.kind !== 'handler' || isWorkflow(spec))
    throw invalid(
      '`signal` applies only to the task of a durable handler.',
      'Submit the task, and then call sendSignal().',
    );
  if (spec.unique === undefined)
    throw invalid('`signal` requires `unique`.', "Add the key of the task to signal, such as unique: 'chat-42'.");
  if (ifTaken !== 'join' || spec.unique.ifTaken !== undefined || spec.unique.forMs !== undefined)
    throw invalid(
      '`signal` cannot be combined with `debounce`, `unique.forMs`, or a `unique.then` other than "join".',
      'The signal has to reach the holder of the key, or start a task.',
    );
}
