import { type AttemptResult, abortError, toFailure } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { AbortReason } from '@reeve/attempts/attempt/messages';
import { SerializedValue } from '@reeve/tasks';

/** Turns the attempts of a bundle into one, so that executors need not know bundles, and its result back into theirs. */
export class BundleAttempts {
  readonly #joined = new WeakMap<AttemptSpec, AttemptSpec>();
  /** The aborted attempts whose calls have continued for the others. */
  readonly #passedOver = new WeakMap<AttemptSpec, AbortReason>();

  join(items: readonly AttemptSpec[]): AttemptSpec {
    const first = items[0] as AttemptSpec;
    const work = first.work.kind === 'handler' ? { ...first.work, payload: null } : first.work;
    const joined = { ...first, work, items, queuedMs: performance.now() };
    for (const item of items) this.#joined.set(item, joined);
    return joined;
  }

  findJoined(item: AttemptSpec): AttemptSpec | undefined {
    return this.#joined.get(item);
  }

  /** Records the abort of an attempt whose call has started. Returns whether no other attempt needs that call. */
  abort(item: AttemptSpec, reason: AbortReason): boolean {
    const { items = [] } = this.findJoined(item) ?? {};
    if (items.every((other) => other === item || this.#passedOver.has(other))) return true;
    if (!this.#passedOver.has(item)) this.#passedOver.set(item, reason);
    return false;
  }

  /** Lists each attempt with its result. One that was aborted fails, whatever the handler has returned for it. */
  split({ items = [] }: AttemptSpec, result: AttemptResult): readonly (readonly [AttemptSpec, AttemptResult])[] {
    const own = result.kind === 'succeeded' ? parseResults(result.result) : [];
    const started = result.startedAt !== undefined && { startedAt: result.startedAt };
    return items.map((item, at) => {
      const reason = this.#passedOver.get(item);
      // A drain aborts all of them, so the call's result already reflects it.
      const isReplaced = reason !== undefined && reason !== 'draining';
      return [item, { ...(isReplaced ? toFailure(abortError(reason)) : (own[at] ?? result)), ...started }];
    });
  }
}

function parseResults(result: unknown): readonly AttemptResult[] {
  const text: unknown = result instanceof SerializedValue ? JSON.parse(result.json) : result;
  return JSON.parse(text as string) as AttemptResult[];
}

/** Gives the output and the progress of a call to each of its tasks. */
export function shareReports(requests: AttemptRequests): Required<AttemptRequests> {
  return {
    save: (...args) => requests.save(...args),
    child: (...args) => requests.child(...args),
    journal: (...args) => requests.journal(...args),
    checkLease: () => requests.checkLease?.(),
    stream: (...args) => requests.stream(...args),
    flush: (...args) => requests.flush(...args),
    output: (spec, pieces) => {
      for (const item of spec.items ?? [spec]) requests.output(item, pieces);
    },
    progress: (spec, progress) => {
      for (const item of spec.items ?? [spec]) requests.progress(item, progress);
    },
  };
}
