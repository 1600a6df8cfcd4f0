import { createHash } from 'node:crypto';
import { isUniqueKey, type TaskSpec, UNIQUE_KEY_BYTES_MAX, UNIQUE_KEY_RULE, type Work } from '@reeve/tasks';
import { shown } from './argument-checks.ts';
import { invalid, within } from './invalid-task.ts';

/** At most one unfinished task of a key. */
export interface UniqueOptions {
  /** Any text of at most 512 bytes, such as the number of an invoice. */
  readonly key: string;
  /**
   * `handler`: the key is unique among the tasks of the same handler, or among all commands; `all`: among all tasks that
   * say so. `handler` unless given.
   */
  readonly scope?: 'handler' | 'all';
  /**
   * How long the task has the key: until it is finished (`unfinished`, unless given), or until a worker is given it
   * (`waiting`). With `waiting` one task runs while another one waits that knows what is new.
   */
  readonly while?: 'unfinished' | 'waiting';
  /** Milliseconds after the submission for which the key is taken at least, however soon the task is finished; 0 unless given. */
  readonly forMs?: number;
  /**
   * What a submit does that finds the key taken. `join` (unless given) gives the task that is there; `refuse` rejects with
   * `task_duplicate`; `replace` takes the place of a task that no worker was given yet, and joins any other.
   */
  readonly then?: UniqueThen;
  /**
   * With `then: 'replace'` and `delayMs`: the task starts at the latest so many milliseconds after the first of those that
   * replaced one another. Unless given they may put each other off for ever.
   */
  readonly replaceWithinMs?: number;
}

/** What a submit does that finds its key taken. */
export type UniqueThen = 'join' | 'refuse' | 'replace';

const SCOPES = ['handler', 'all'] as const;
const WHILES = ['unfinished', 'waiting'] as const;
const THENS = ['join', 'refuse', 'replace'] as const satisfies readonly UniqueThen[];
/** So many hexadecimal digits of the SHA-256 name a key: 160 bits. */
const HASH_DIGITS = 40;

/** What a specification says of a unique key. Throws `invalid_task` when something is not legal. */
export function uniqueOf(given: UniqueOptions | string | undefined, work: Work): Pick<TaskSpec, 'unique'> {
  if (given === undefined) return {};
  const { key, scope = 'handler', while: until = 'unfinished', forMs = 0, replaceWithinMs } = optionsOf(given);
  if (!isUniqueKey(key)) throw invalid(`${keyShown(key)} is not a unique key`, `A unique key is ${UNIQUE_KEY_RULE}.`);
  oneOf(scope, { name: 'unique.scope', allowed: SCOPES });
  oneOf(until, { name: 'unique.while', allowed: WHILES });
  within(forMs, { name: 'unique.forMs', min: 0, max: Number.MAX_SAFE_INTEGER - Date.now() });
  const isReplacing = thenOf(given) === 'replace';
  if (replaceWithinMs !== undefined) {
    within(replaceWithinMs, { name: 'unique.replaceWithinMs', min: 0, max: Number.MAX_SAFE_INTEGER - Date.now() });
    if (!isReplacing) throw invalid('unique.replaceWithinMs is for tasks that replace others', 'Add then: "replace".');
  }
  return {
    unique: {
      key,
      hash: hashOf(key, { scope, work }),
      ...(scope === 'all' ? { scope } : {}),
      ...(until === 'waiting' ? { while: until } : {}),
      ...(forMs === 0 ? {} : { forMs }),
      ...(isReplacing ? { ifTaken: 'replace' } : {}),
      ...(replaceWithinMs === undefined ? {} : { replaceWithinMs }),
    },
  };
}

/** What is to be done where the key is taken. Throws `invalid_task` when it is none of what there is. */
export function thenOf(given: UniqueOptions | string | undefined): UniqueThen {
  const options = given === undefined ? undefined : optionsOf(given);
  return oneOf(options?.then ?? 'join', { name: 'unique.then', allowed: THENS });
}

function optionsOf(given: UniqueOptions | string): UniqueOptions {
  if (typeof given === 'string') return { key: given };
  if (typeof given === 'object' && given !== null) return given;
  throw invalid(`unique is ${shown(given)}, but must be a key, or an object with one`);
}

/** The same for every process, whatever form of Unicode it types: all must find the same znode. */
function hashOf(key: string, { scope, work }: { readonly scope: 'handler' | 'all'; readonly work: Work }): string {
  const among = scope === 'all' ? ['all'] : work.kind === 'handler' ? ['handler', work.handler] : ['command'];
  return createHash('sha256')
    .update(JSON.stringify([...among, key.normalize()]))
    .digest('hex')
    .slice(0, HASH_DIGITS);
}

function oneOf<T extends string>(
  value: T,
  { name, allowed }: { readonly name: string; readonly allowed: readonly T[] },
): T {
  if (allowed.includes(value)) return value;
  throw invalid(`${name} is ${shown(value)}, but must be one of ${allowed.join(', ')}`);
}

function keyShown(key: unknown): string {
  const isLong = typeof key === 'string' && key.length > UNIQUE_KEY_BYTES_MAX;
  return isLong ? `a text of ${key.length} characters` : shown(key);
}
