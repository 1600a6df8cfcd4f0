import type { WorkerRecord } from '@reeve/tasks';
import type { HandlerDeclarations } from '../backlog/handler-declarations.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { WorkerView } from '../cluster/worker-view.ts';
import type { Gates } from '../gates/gates.ts';
import type { PendingRepairs } from '../pending-repairs.ts';
import type { HeldBack, WorkerLoads } from './worker-loads.ts';

const NONE: readonly never[] = [];

interface WorkerRosterOptions {
  readonly cluster: ClusterState;
  readonly loads: WorkerLoads;
  readonly gates: Gates;
  readonly repairs: PendingRepairs;
  readonly declarations: HandlerDeclarations;
  /** Called when waiting tasks may lack defaults of their handlers. */
  readonly onDeclared: () => void;
}

/** Follows the workers as they join, change their records and leave. */
export class WorkerRoster {
  readonly #cluster: ClusterState;
  readonly #loads: WorkerLoads;
  readonly #gates: Gates;
  readonly #repairs: PendingRepairs;
  readonly #declarations: HandlerDeclarations;
  readonly #onDeclared: () => void;
  /** Live workers whose record must be read. */
  readonly #newcomers = new Set<WorkerView>();
  /** Those that were taken for reading, until the next call of `takeNewcomers`. */
  #loading: readonly WorkerView[] = NONE;

  constructor(options: WorkerRosterOptions) {
    this.#cluster = options.cluster;
    this.#loads = options.loads;
    this.#gates = options.gates;
    this.#repairs = options.repairs;
    this.#declarations = options.declarations;
    this.#onDeclared = options.onDeclared;
    this.#readAll();
  }

  /** Whether the record of a live worker has never been read in this term. */
  get hasUnread(): boolean {
    return [...this.#newcomers, ...this.#loading].some(
      ({ workerId, alive }) => alive && this.#loads.get(workerId) === undefined,
    );
  }

  /** Takes the live workers whose record must be read. Call it again once they have been read. */
  takeNewcomers(): readonly WorkerView[] {
    this.#loading = this.#newcomers.size === 0 ? NONE : [...this.#newcomers];
    if (this.#loading.length > 0) this.#newcomers.clear();
    return this.#loading;
  }

  /** Applies a worker's record. Returns whether the worker is new in this term. */
  learn(worker: WorkerView, record: WorkerRecord): 'new' | 'known' {
    const isKnown = this.#loads.get(worker.workerId) !== undefined;
    if (worker.alive) this.#loads.learn(worker, record);
    if (worker.alive) this.#gates.concurrency.setAwaitingStore(worker.workerId, record.awaitingStore);
    if (worker.alive && this.#declarations.learn(worker.workerId, record)) this.#onDeclared();
    return isKnown ? 'known' : 'new';
  }

  /**
   * Treats the matching workers as draining, regardless of their records.
   *
   * @param isAffected selects the workers whose records are read again. Default: all.
   */
  holdBack(isHeldBack: HeldBack, isAffected?: (worker: WorkerView) => boolean): void {
    this.#loads.isHeldBack = isHeldBack;
    this.#readAll(isAffected);
  }

  changed(worker: WorkerView, what: 'joined' | 'written' | 'left' | 'folder'): void {
    if (what === 'folder') return;
    if (what !== 'left') {
      this.#newcomers.add(worker);
      return;
    }
    this.#newcomers.delete(worker);
    this.#loads.remove(worker.workerId);
    this.#declarations.remove(worker.workerId);
    this.#gates.concurrency.setAwaitingStore(worker.workerId);
    for (const taskId of worker.tasks) this.#repairs.mark(this.#cluster.task(taskId));
  }

  /** Returns the dead workers whose assignment folders are empty. */
  emptyFolders(): readonly string[] {
    const dead = [...this.#cluster.workers.values()].filter((worker) => !worker.alive && worker.hasFolder);
    return dead.filter((worker) => worker.tasks.size === 0).map((worker) => worker.workerId);
  }

  #readAll(isAffected: (worker: WorkerView) => boolean = () => true): void {
    for (const worker of this.#cluster.workers.values())
      if (worker.alive && isAffected(worker)) this.#newcomers.add(worker);
  }
}
