import type { Change, Commit, Violation } from '../../history.ts';
import type { StoredSpec } from '../task.ts';

/** The queue and the tenants of the fairness workload. No other workload uses them. */
export const SHARED = { queue: 'shared', limit: 5, weights: { gold: 3, silver: 1, bronze: 1 } } as const;

const WEIGHTS: Readonly<Record<string, number>> = SHARED.weights;

interface TenantTask {
  readonly id: string;
  readonly tenant: string;
  readonly priority: number;
  readonly submittedZxid: number;
}

/** An assignment, and the last commit that the primary must have seen when it planned it. */
interface Start {
  readonly zxid: number;
  readonly seenZxid: number;
}

/**
 * Checks each assignment in the shared queue against a reference model: no task starts ahead of one with a higher
 * priority, or ahead of a tenant that holds at least one slot less per weight.
 */
export function* checkFairness(commits: readonly Commit[]): Generator<Violation> {
  const model = new FairnessModel();
  for (const commit of commits) yield* model.apply(commit);
}

/**
 * A primary may lag, so the model reports only what it must have known. The queue's limit proves how far it has read:
 * to make assignment number n, it must have seen the end of n - limit assignments.
 */
class FairnessModel {
  readonly #tasks = new Map<string, TenantTask>();
  /** Tasks that have never been assigned. */
  readonly #waiting = new Set<TenantTask>();
  readonly #assigned = new Set<TenantTask>();
  readonly #starts: Start[] = [];
  readonly #ends: { readonly zxid: number; readonly tenant: string }[] = [];
  #termZxid = 0;

  /** The assignments of one transaction are planned together, and written in any order. */
  *apply({ zxid, changes }: Commit): Generator<Violation> {
    const started = changes.flatMap((change) => this.#applyChange(change, zxid));
    const seenZxid = this.#ends[this.#starts.length + started.length - 1 - SHARED.limit]?.zxid ?? 0;
    for (const task of started) {
      const isLastOfTenant = !started.some(
        ({ tenant, priority }) => tenant === task.tenant && priority < task.priority,
      );
      if (isLastOfTenant) yield* this.#checkStart(task, seenZxid);
    }
    this.#starts.push(...started.map(() => ({ zxid, seenZxid })));
  }

  /** Returns the task that the change assigns, if any. */
  #applyChange({ op, path, data }: Change, zxid: number): readonly TenantTask[] {
    const [, , folder, , id = ''] = path.split('/');
    if (folder === 'primary' && op === 'set_data') this.#termZxid = zxid;
    if (folder === 'tasks' && op === 'create') this.#submit(id, data as StoredSpec | undefined, zxid);
    const task = this.#tasks.get(id);
    if (task === undefined || folder !== 'assignments') return [];
    if (op === 'delete' && this.#assigned.delete(task)) this.#ends.push({ zxid, tenant: task.tenant });
    if (op !== 'create') return [];
    this.#waiting.delete(task);
    this.#assigned.add(task);
    return [task];
  }

  #submit(id: string, spec: StoredSpec | undefined, submittedZxid: number): void {
    if (spec?.queue !== SHARED.queue) return;
    const task = { id, tenant: spec.fairnessKey ?? '', priority: spec.priority ?? 0, submittedZxid };
    this.#tasks.set(id, task);
    this.#waiting.add(task);
  }

  *#checkStart(task: TenantTask, seenZxid: number): Generator<Violation> {
    // A spec has been read once two round trips of assignments have followed the event that announced it.
    const readZxid = this.#seenBefore(this.#seenBefore(seenZxid));
    if (readZxid <= this.#termZxid) return;
    const known = [...this.#waiting].filter(({ submittedZxid }) => submittedZxid <= readZxid);
    const fail = (rule: string, other: TenantTask): Violation => {
      return { rule, taskId: task.id, message: `of ${task.tenant} started ahead of ${other.id} of ${other.tenant}` };
    };
    const urgent = known.find(({ priority }) => priority > task.priority);
    if (urgent !== undefined) return yield fail('priority', urgent);
    const before = this.#loadSince(task.tenant, Number.POSITIVE_INFINITY) - 1 / (WEIGHTS[task.tenant] ?? 1);
    const owed = known.find(
      ({ priority, tenant }) => priority === task.priority && this.#loadSince(tenant, seenZxid) + 1 <= before,
    );
    if (owed !== undefined) yield fail('fair-share', owed);
  }

  /** Returns what the primary had seen when it planned the last assignment before `zxid`. */
  #seenBefore(zxid: number): number {
    return this.#starts.findLast((start) => start.zxid < zxid)?.seenZxid ?? 0;
  }

  /** Returns a tenant's assigned tasks per weight, including those that ended after `zxid`. */
  #loadSince(tenant: string, zxid: number): number {
    const held = [...this.#assigned, ...this.#ends.filter((end) => end.zxid > zxid)];
    return held.filter((one) => one.tenant === tenant).length / (WEIGHTS[tenant] ?? 1);
  }
}
