import { hasDeadline, type RetryRecord, type TaskSpec, toRequirements, type Work } from '@reeve/tasks';
import type { StoredSpec } from '../backlog/pending-task.ts';

const SHARED_MAX = 10_000;
export const ANY_COMMAND: Work = { kind: 'command', argv: [] };

/** Reduces specs to what scheduling needs. Tasks that then have equal specs share one. */
export class SpecTrimmer {
  readonly #shared = new Map<string, object>();

  trim({ value: spec, czxid, ctime, isDue, requirements: known, bytes }: StoredSpec): StoredSpec {
    const {
      tags: _tags,
      trace: _trace,
      notify: _notify,
      schedule: _schedule,
      by: _by,
      encryptionKeyId: _key,
      encryptionKeyCheck: _check,
      ...kept
    } = spec;
    const work: Work =
      spec.work.kind === 'handler' ? { kind: 'handler', handler: spec.work.handler, payload: null } : ANY_COMMAND;
    const { requirements, ...common } = this.#share({
      requirements: known ?? toRequirements(spec),
      work,
      retry: spec.retry,
    });
    // Rounded up, so that tasks of similar size share a spec.
    const size = bytes === undefined ? undefined : { bytes: 2 ** Math.ceil(Math.log2(bytes)) };
    if (needsOwnSpec(spec))
      return { value: { ...kept, ...common }, czxid, ctime, requirements, ...size, ...(isDue && { isDue }) };
    return this.#share({ value: { ...kept, ...common, submittedAt: 0, position: 0 }, czxid: 0, requirements, ...size });
  }

  #share<T extends object>(value: T): T {
    const key = JSON.stringify(value);
    const known = this.#shared.get(key);
    if (known !== undefined) return known as T;
    if (this.#shared.size === SHARED_MAX) this.#shared.clear();
    this.#shared.set(key, value);
    return value;
  }
}

const UNUSED_IN_RETRY: ReadonlySet<string> = new Set<keyof RetryRecord>([
  'log',
  'logSegments',
  'logged',
  'progress',
  'history',
]);

/** Reduces a retry record to what scheduling needs: without the output, the earlier attempts and the error's details. */
export function trimRetry(record: RetryRecord): RetryRecord {
  // A rest pattern is several times slower, and the primary does this for every retry.
  const kept: Record<string, unknown> = {};
  for (const name in record) if (!UNUSED_IN_RETRY.has(name)) kept[name] = record[name as keyof RetryRecord];
  if (record.lastError !== undefined) kept.lastError = { code: record.lastError.code, message: '' };
  return kept as unknown as RetryRecord;
}

/** Whether scheduling depends on when the task was submitted or committed. */
function needsOwnSpec(spec: TaskSpec): boolean {
  return spec.keys !== undefined || spec.unique !== undefined || hasDeadline(spec);
}
