/* The defaults of a handler that decide when and where its tasks start (ADR 97). */
import { isDebounceLimitKey } from '../deduplication/debounce.ts';
import { canKeepOrder } from '../limits/kept-keys.ts';
import { findNamedKeys } from '../limits/key-holds.ts';
import { KEYS_MAX } from '../limits/limit-key.ts';
import { HOST_LABEL, LABELS_MAX } from '../placement/worker-demands.ts';
import { type DeclaredOptions, PLAIN_FIELDS } from '../records/declared-fields.ts';
import { SPEC_DEFAULTS, type TaskSpec } from '../records/task.ts';

/** The fields that a handler's defaults change in a spec. */
export type DefaultsChange = Omit<DeclaredOptions, 'keepOrder' | 'delayMs' | 'batch'> & {
  readonly keepOrder?: true | undefined;
  readonly notBefore?: number;
};

/** The options that take effect in the submit's own write, so that nothing can add them later. */
export type SubmitOnlyOption = 'unique' | 'debounce' | 'shards' | 'eachHost' | 'notify';

/** A spec as it is read. With `isDue`, its `notBefore` only starts its deadlines. */
interface ReadSpec {
  readonly value: TaskSpec;
  readonly isDue?: boolean | undefined;
}

const SCHEDULE_KEY_PREFIX = 'serial:schedule/';

/** The concurrency key that serializes the tasks of a schedule. */
export function scheduleLimitKey(name: string): string {
  return `${SCHEDULE_KEY_PREFIX}${name}`;
}

/** Returns what a spec lacks of its handler's defaults, or undefined if it is complete. An option of the submit replaces a default, but keys add up. */
export function findDefaultsChange(read: ReadSpec, declared: DeclaredOptions): DefaultsChange | undefined {
  const spec = read.value;
  const open: DeclaredOptions = Object.fromEntries(
    Object.entries(declared).filter(([name]) => !spec.explicit?.includes(name)),
  );
  const { queue, priority, delayMs } = open;
  const plain = PLAIN_FIELDS.filter((name) => open[name] !== undefined && spec[name] === undefined);
  const isOwnSubmit = spec.schedule === undefined && spec.retryOf === undefined && !isPart(spec);
  const change: DefaultsChange = {
    ...Object.fromEntries(plain.map((name) => [name, open[name]])),
    ...(queue !== undefined && queue !== spec.queue && spec.queue === SPEC_DEFAULTS.queue && { queue }),
    ...(priority && spec.priority === SPEC_DEFAULTS.priority && { priority }),
    ...(delayMs && isOwnSubmit && !isDelayed(read) && { notBefore: Math.ceil(spec.submittedAt) + delayMs }),
    ...findKeysChange(spec, open),
    ...findInheritedChange(spec, open),
  };
  return Object.keys(change).length === 0 ? undefined : change;
}

function findKeysChange(spec: TaskSpec, open: DeclaredOptions): DefaultsChange {
  const before = spec.keys ?? [];
  const addsKeys = open.keys?.some((key) => !before.includes(key)) === true && !hasTooManyKeys(spec, open.keys);
  const keys = addsKeys ? [...new Set([...(open.keys ?? []), ...before])] : before;
  const costs = Object.entries(open.cost ?? {}).filter(([name]) => findNamedKeys(name, keys).length > 0);
  const addsOrder = addsKeys && canKeepOrder(open) && !spec.explicit?.includes('keepOrder');
  const keepOrder = open.keepOrder !== false && (spec.keepOrder === true || addsOrder);
  return {
    ...(addsKeys && { keys }),
    ...(spec.cost === undefined && costs.length > 0 && { cost: Object.fromEntries(costs) }),
    ...(keepOrder !== (spec.keepOrder === true) && { keepOrder: keepOrder || undefined }),
  };
}

/** Whether a task has no room for the default keys of its handler. Its worker then fails it. */
export function hasTooManyKeys({ keys = [] }: TaskSpec, declared: readonly string[] = []): boolean {
  return new Set([...declared, ...keys.filter((key) => !isAddedByReeve(key))]).size > KEYS_MAX;
}

/** A handler's default goes before what a child has inherited, and adds to the host of a broadcast. */
function findInheritedChange(spec: TaskSpec, { fairnessKey, tags, on }: DeclaredOptions): DefaultsChange {
  const isChild = spec.parent !== undefined;
  const differs = (own: TaskSpec['tags'], wanted: TaskSpec['tags'] = {}) =>
    Object.entries(wanted).some(([name, value]) => own?.[name] !== value);
  const takesTenant = fairnessKey !== undefined && fairnessKey !== spec.fairnessKey;
  const labels = { ...on, ...spec.on };
  const hasOnlyHost = isPart(spec) && Object.keys(spec.on ?? {}).join() === HOST_LABEL;
  const takesLabels = differs(spec.on, labels) && Object.keys(labels).length <= LABELS_MAX;
  return {
    ...(takesTenant && (isChild || spec.fairnessKey === undefined) && { fairnessKey }),
    ...(differs(spec.tags, tags) && (isChild || spec.tags === undefined) && { tags: { ...spec.tags, ...tags } }),
    ...(takesLabels && (hasOnlyHost || spec.on === undefined) && { on: labels }),
  };
}

/** Returns the first of these defaults of its handler that the submit of a task has neither applied nor replaced. */
export function findUnappliedOption(read: ReadSpec, names: readonly SubmitOnlyOption[]): SubmitOnlyOption | undefined {
  const spec = read.value;
  // A part leaves these options to its workflow, and a rerun drops them.
  if (isPart(spec) || spec.retryOf !== undefined) return undefined;
  const isSet: Readonly<Record<SubmitOnlyOption, boolean>> = {
    unique: spec.unique !== undefined,
    debounce: spec.unique !== undefined || isDelayed(read) || spec.explicit?.includes('delayMs') === true,
    shards: false,
    eachHost: spec.explicit?.includes('eachHost') === true,
    notify: spec.notify !== undefined,
  };
  return names.find((name) => !isSet[name]);
}

function isDelayed({ value, isDue }: ReadSpec): boolean {
  return value.notBefore !== 0 && isDue !== true;
}

/** Whether it is one shard, or one host's task of a broadcast. */
function isPart({ shard, parent, on }: TaskSpec): boolean {
  return shard !== undefined || (parent !== undefined && on?.[HOST_LABEL] !== undefined);
}

function isAddedByReeve(key: string): boolean {
  return isDebounceLimitKey(key) || key.startsWith(SCHEDULE_KEY_PREFIX);
}
