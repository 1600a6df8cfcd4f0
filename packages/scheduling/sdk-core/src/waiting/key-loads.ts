import type { Coordination, RequestOptions } from '@reeve/client';
import { existAll, PermitStore } from '@reeve/task-store';
import {
  type FullKey,
  findKeyLimit,
  isWorkflow,
  type KeyLimits,
  type Layout,
  type RetryRecord,
  type TaskId,
  type TaskSpec,
  toTaskProgress,
  type WaitingTask,
} from '@reeve/tasks';
import { readKeyLimits, readWeights } from './limits.ts';
import { SlotShares } from './slot-shares.ts';
import { listTaskIds, readRetries, readRunningSpecs, readSpecs } from './task-records.ts';
import { type ScanOptions, scanAssignments } from './task-scan.ts';

const RETRIES_READ_MAX = 2_000;
const ANCESTORS_READ_MAX = 500;
const ANCESTOR_LEVELS_MAX = 8;

interface KeyLoadsQuery {
  /** The waiting tasks to explain. */
  readonly specs: readonly TaskSpec[];
  readonly queueLimits: ReadonlyMap<string, number>;
  readonly request: RequestOptions;
}

/** Which tasks use up each concurrency key and each limited queue. Keys contain a colon; queue names do not. */
export class KeyLoads {
  readonly #limits: KeyLimits;
  readonly #queueLimits: ReadonlyMap<string, number>;
  readonly #holders = new Map<string, TaskId[]>();
  /** By key or queue: the ancestors of the tasks that wait for it. */
  readonly #ancestors = new Map<string, Set<TaskId>>();
  /** The keys that a task keeps during a backoff or a deferral. */
  readonly #keptInBackoff = new Set<string>();
  #shares: SlotShares | undefined;

  private constructor(limits: KeyLimits, queueLimits: ReadonlyMap<string, number>) {
    this.#limits = limits;
    this.#queueLimits = queueLimits;
  }

  /** Reads nothing if the given tasks have no limit and no fairness key. */
  static async read(
    client: Coordination,
    layout: Layout,
    { specs, queueLimits, request }: KeyLoadsQuery,
  ): Promise<KeyLoads> {
    const isLimited = ({ keys, parent, queue }: TaskSpec) =>
      keys !== undefined || (parent !== undefined && queueLimits.has(queue));
    const hasTenants = specs.some(({ fairnessKey }) => fairnessKey !== undefined);
    if (!hasTenants && !specs.some(isLimited)) return new KeyLoads(new Map(), queueLimits);
    const [limits, assigned] = await Promise.all([
      readKeyLimits(client, layout, request),
      scanAssignments(client, { layout, request }),
    ]);
    const loads = new KeyLoads(limits, queueLimits);
    const running = await readRunningSpecs(client, { layout, request }, assigned);
    for (const [taskId, spec] of running) loads.#addHolder(taskId, listLimitNames(spec));
    const hasRoom = () => specs.some(({ keys = [] }) => keys.some((key) => loads.#hasRoom(key)));
    const permits = new PermitStore(client, layout, request);
    const slots = hasRoom() ? await permits.listSlots((taskId) => running.get(taskId)?.keys) : [];
    for (const { taskId, key } of slots) loads.#addHolder(taskId, [key]);
    if (hasRoom()) await loads.#addKeepers(client, { layout, request }, assigned);
    const blocked = specs.filter((spec) => listLimitNames(spec).some((name) => loads.#holders.has(name)));
    const ancestors = await readAncestors(client, { layout, request }, { specs: blocked, running });
    for (const spec of blocked) loads.#addAncestors(spec, ancestors);
    if (hasTenants) loads.#shares = new SlotShares(running.values(), await readWeights(client, layout, request));
    return loads;
  }

  /** Finds the limits that block a waiting task. */
  findLimits(
    spec: TaskSpec,
    retry?: RetryRecord,
  ): Required<Pick<WaitingTask, 'fullKey' | 'share' | 'heldByAncestors'>> {
    const { keptKeys } = toTaskProgress(retry);
    const full = listLimitNames(spec).flatMap((name): FullKey[] => {
      if (keptKeys.includes(name)) return [];
      const limit = name === spec.queue ? this.#queueLimits.get(name) : findKeyLimit(name, this.#limits);
      const holders = this.#holders.get(name) ?? [];
      if (limit === undefined || holders.length < limit) return [];
      return [{ key: name, limit, holders, isBackingOff: limit === 1 && this.#keptInBackoff.has(name) }];
    });
    const isHeldByAncestors = ({ key, holders }: FullKey) =>
      holders.length > 0 && holders.every((holder) => this.#ancestors.get(key)?.has(holder));
    return {
      fullKey: full.find(({ key }) => key !== spec.queue),
      share: this.#shares?.find(spec),
      heldByAncestors: spec.parent === undefined ? undefined : full.find(isHeldByAncestors)?.key,
    };
  }

  /** Whether the key has a limit that its known holders do not reach. */
  #hasRoom(key: string): boolean {
    return (this.#holders.get(key)?.length ?? 0) < (findKeyLimit(key, this.#limits) ?? 0);
  }

  /** Adds the waiting tasks that keep keys, such as suspended workflows. */
  async #addKeepers(client: Coordination, scan: ScanOptions, assigned: ReadonlyMap<TaskId, unknown>): Promise<void> {
    const retried = [...(await listTaskIds(client, scan, { folder: scan.layout.retries }))];
    const waiting = retried.filter((taskId) => !assigned.has(taskId)).slice(0, RETRIES_READ_MAX);
    const keepers = [...(await readRetries(client, scan, waiting))].filter(
      ([, retry]) => toTaskProgress(retry).keptKeys.length > 0,
    );
    // A retry record outlives its task for a moment.
    const statuses = keepers.map(([taskId]) => scan.layout.status(taskId));
    const finished = await existAll(client, statuses, scan.request);
    for (const [taskId, retry] of keepers.filter((_, at) => finished[at] !== true)) {
      const { keptKeys, lastEnd } = toTaskProgress(retry);
      this.#addHolder(taskId, keptKeys);
      if (lastEnd === 'failure' || lastEnd === 'deferral') for (const key of keptKeys) this.#keptInBackoff.add(key);
    }
  }

  #addHolder(taskId: TaskId, names: readonly string[]): void {
    for (const name of names) this.#holders.getOrInsert(name, []).push(taskId);
  }

  #addAncestors(spec: TaskSpec, specs: ReadonlyMap<TaskId, TaskSpec>): void {
    if (spec.parent === undefined) return;
    for (const name of listLimitNames(spec)) {
      const ancestors = this.#ancestors.getOrInsert(name, new Set());
      let parent: TaskId | undefined = spec.parent;
      for (; parent !== undefined && !ancestors.has(parent); parent = specs.get(parent)?.parent) ancestors.add(parent);
    }
  }
}

/** Returns the specs of the running tasks, and of the other ancestors of `specs`, such as suspended ones. */
async function readAncestors(
  client: Coordination,
  scan: ScanOptions,
  { specs, running }: { readonly specs: readonly TaskSpec[]; readonly running: ReadonlyMap<TaskId, TaskSpec> },
): Promise<ReadonlyMap<TaskId, TaskSpec>> {
  const known = new Map(running);
  let level = specs;
  for (let depth = 0; depth < ANCESTOR_LEVELS_MAX && level.length > 0; depth += 1) {
    const parents = [...new Set(level.flatMap(({ parent }) => parent ?? []))];
    const unread = parents.filter((taskId) => !known.has(taskId)).slice(0, ANCESTORS_READ_MAX);
    for (const [taskId, spec] of await readSpecs(client, scan, unread)) known.set(taskId, spec);
    level = parents.flatMap((taskId) => known.get(taskId) ?? []);
  }
  return known;
}

/** A workflow does not count towards the limit of its queue. */
function listLimitNames(spec: TaskSpec): readonly string[] {
  const { keys = [], queue } = spec;
  return isWorkflow(spec) ? keys : [...keys, queue];
}
