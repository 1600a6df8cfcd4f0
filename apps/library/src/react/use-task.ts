import type { HandlerResult } from '@reeve/sdk-core/http';
import { useEffect, useMemo, useSyncExternalStore } from 'react';
import type { TaskSnapshot, TaskTypes } from '../browser/task-snapshot.ts';
import { type TaskSource, toTaskKey } from '../browser/task-source.ts';
import { type TaskSignalOptions, TaskStore } from '../browser/task-store.ts';

type SignalsOf<Types> = Types extends { signals: infer Payloads } ? Payloads : Record<string, unknown>;

type SignalArguments<Payload> = undefined extends Payload
  ? [payload?: Payload, options?: TaskSignalOptions]
  : [payload: Payload, options?: TaskSignalOptions];

/** The result of `useTask()`. */
export interface UsedTask<Result = unknown, Types extends TaskTypes = TaskTypes> extends TaskSnapshot<Result, Types> {
  /** Answers one of the rendered `waits`. Resolves to false if that wait has closed or has an answer, as in a double click. */
  sendSignal<Name extends keyof SignalsOf<Types> & string>(
    this: void,
    name: Name,
    ...rest: SignalArguments<SignalsOf<Types>[Name]>
  ): Promise<boolean>;
  cancel(this: void): Promise<void>;
}

/**
 * Follows a task, through reconnects and retries, until it has finished or the component unmounts.
 *
 * @example
 * const { state, streams, result } = useTask<typeof chat, { streams: { answer: string } }>({ console: '/reeve', token });
 */
export function useTask<Handler = unknown, Types extends TaskTypes = TaskTypes>(
  source: TaskSource,
): UsedTask<HandlerResult<Handler>, Types> {
  const key = toTaskKey(source);
  // biome-ignore lint/correctness/useExhaustiveDependencies: another source of the same task keeps the store.
  const store = useMemo(() => new TaskStore(source), [key]);
  useEffect(() => store.update(source));
  const snapshot = useSyncExternalStore(store.subscribe, store.getSnapshot, () => store.initial);
  const { waits } = snapshot;
  const sendSignal = useMemo(
    () => (name: string, payload?: unknown, options?: TaskSignalOptions) =>
      store.sendSignal({ name, payload, wait: options?.wait }, waits),
    [store, waits],
  );
  const task = useMemo(() => ({ ...snapshot, sendSignal, cancel: store.cancel }), [snapshot, sendSignal, store]);
  return task as UsedTask<HandlerResult<Handler>, Types>;
}
