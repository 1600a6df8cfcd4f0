import type { Coordination, RequestOptions } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import { type FullKey, findKeyLimit, type KeyLimits, type Layout, type TaskId, type TaskSpec } from '@reeve/tasks';
import { readKeyLimits } from './limits.ts';
import { scanAssignments } from './task-scan.ts';

/** Of how many assigned tasks the keys are looked at. */
const LOOKED_AT_MAX = 10_000;

/** Who holds the places of keys. */
export class KeyLoads {
  readonly #limits: KeyLimits;
  readonly #holders = new Map<string, TaskId[]>();

  private constructor(limits: KeyLimits) {
    this.#limits = limits;
  }

  /** Reads who holds what; nothing where none of these tasks names keys. */
  static async read(
    client: Coordination,
    layout: Layout,
    { specs, request }: { readonly specs: readonly TaskSpec[]; readonly request: RequestOptions },
  ): Promise<KeyLoads> {
    if (specs.every(({ keys = [] }) => keys.length === 0)) return new KeyLoads(new Map());
    const [limits, running] = await Promise.all([
      readKeyLimits(client, layout, request),
      scanAssignments(client, { layout, request }),
    ]);
    const loads = new KeyLoads(limits);
    const taskIds = [...running.keys()].slice(0, LOOKED_AT_MAX);
    for (const [at, spec] of (await new TaskStore(client, layout).readSpecs(taskIds, request)).entries()) {
      const keys = spec.kind === 'found' ? (spec.value.keys ?? []) : [];
      for (const key of keys) loads.#add(key, taskIds[at] as TaskId);
    }
    return loads;
  }

  /** The first key of a task that has no place left. */
  fullKeyOf({ keys = [] }: TaskSpec): FullKey | undefined {
    for (const key of keys) {
      const limit = findKeyLimit(key, this.#limits);
      const holders = this.#holders.get(key) ?? [];
      if (limit !== undefined && holders.length >= limit) return { key, limit, holders };
    }
    return undefined;
  }

  #add(key: string, taskId: TaskId): void {
    const holders = this.#holders.get(key);
    if (holders === undefined) this.#holders.set(key, [taskId]);
    else holders.push(taskId);
  }
}
