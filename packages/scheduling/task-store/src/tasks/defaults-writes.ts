import type { TransactionPart } from '@reeve/client';
import {
  changedSpec,
  type DeclaredOptions,
  decodeSpec,
  findDefaultsChange,
  type RecordResult,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import type { PrimaryTarget } from '../primary/primary-store.ts';
import { type FoundZnode, readAll, toQuietWrite, toSpecResult, toZnode } from '../reads/read-records.ts';

type FoundSpec = Extract<RecordResult<TaskSpec>, { readonly kind: 'found' }>;

/** A waiting task whose spec may lack defaults of its handler. */
interface LackingTask {
  readonly taskId: TaskId;
  readonly declared: DeclaredOptions;
  /** Orders the tasks of one transaction, or 0 if unknown. */
  readonly arrivedAs: number;
}

/** `changed`: the task has to be read again. `denied`: its ACL denies the write, and `spec` is what it would have stored. */
export type DefaultsResult =
  { readonly kind: 'changed' } | { readonly kind: 'complete' | 'denied'; readonly spec: FoundSpec };

interface Planned {
  readonly spec: FoundSpec | undefined;
  readonly part?: TransactionPart;
}

/** Stores the defaults of their handlers in the specs of waiting tasks. Idempotent. It begins no run, and restarts no deadline. */
export async function storeDefaults(
  { client, layout, store }: PrimaryTarget,
  tasks: readonly LackingTask[],
): Promise<readonly DefaultsResult[]> {
  const paths = tasks.map(({ taskId }) => layout.task(taskId));
  const results = await readAll(client, paths);
  const plans = tasks.map((task, at) => planWrite(task, paths[at] as string, toZnode(results[at])));
  const items = plans.filter(({ part }) => part !== undefined);
  const refusals = await store.write({ items, toParts: ({ part }) => [part as TransactionPart], skipsDenied: true });
  const denied = new Set(items.filter((_, at) => refusals[at]?.code === 'no_auth'));
  return plans.map((plan) => {
    const { spec, part } = plan;
    if (spec !== undefined && part === undefined) return { kind: 'complete', spec };
    return spec !== undefined && denied.has(plan) ? { kind: 'denied', spec } : { kind: 'changed' };
  });
}

function planWrite({ declared, arrivedAs }: LackingTask, path: string, result: FoundZnode | undefined): Planned {
  const spec = toSpecResult(result);
  if (spec.kind !== 'found' || result === undefined) return { spec: undefined };
  // The times of `spec` are converted, and the change needs the stored ones.
  const change = findDefaultsChange({ value: decodeSpec(result.data) }, declared);
  if (change === undefined) return { spec };
  const { defaultsWrite: earlier, position = arrivedAs } = spec.value;
  const fields = [...new Set([...(earlier?.fields ?? []), ...Object.keys(change)])];
  const defaultsWrite = { ...toQuietWrite(spec.value, result), fields };
  const data = changedSpec(result.data, { ...change, ...(change.keys && { position }), defaultsWrite });
  const written = toSpecResult({ ...result, data }) as FoundSpec;
  return { spec: written, part: { op: 'setData', path, data, version: result.stat.version } };
}
