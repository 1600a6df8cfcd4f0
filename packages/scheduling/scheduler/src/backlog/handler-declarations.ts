import {
  type BatchPolicy,
  type DeclaredOptions,
  FALLBACK_HANDLER,
  findDefaultsChange,
  isWorkflow,
  SPEC_DEFAULTS,
  type TaskSpec,
  type WorkerRecord,
} from '@reeve/tasks';
import type { StoredSpec } from './pending-task.ts';

/** What a group of equal workers declares. */
interface Offer {
  readonly queues: readonly string[];
  readonly handlers: ReadonlySet<string>;
  readonly declared: ReadonlyMap<string, DeclaredOptions>;
  readonly startedAt: number;
  workers: number;
}

/**
 * The defaults that the live workers declare for their handlers. A default holds if any worker that could run the task declares it.
 * Where workers disagree, as during a deployment, the latest to start decides.
 */
export class HandlerDeclarations {
  /** Grows whenever tasks may lack a default that they did not lack before. */
  version = 0;
  readonly #keysByWorker = new Map<string, string>();
  readonly #offers = new Map<string, Offer>();
  #oldestFirst: readonly Offer[] = [];

  get isEmpty(): boolean {
    return this.#offers.size === 0;
  }

  /** Applies a worker's record. Returns whether no other worker declares the same. */
  learn(workerId: string, { queues, handlers, declared, startedAt }: WorkerRecord): boolean {
    const key = declared && JSON.stringify([queues, handlers, declared]);
    if (key === this.#keysByWorker.get(workerId)) return false;
    this.remove(workerId);
    if (key === undefined || declared === undefined) return false;
    this.#keysByWorker.set(workerId, key);
    const known = this.#offers.get(key);
    if (known !== undefined) {
      known.workers += 1;
      return false;
    }
    const names = new Set(handlers);
    this.#offers.set(key, {
      queues,
      handlers: names,
      declared: new Map(Object.entries(declared)),
      startedAt,
      workers: 1,
    });
    this.#sort();
    this.version += 1;
    return true;
  }

  remove(workerId: string): void {
    const key = this.#keysByWorker.get(workerId);
    const offer = key === undefined ? undefined : this.#offers.get(key);
    if (key === undefined || offer === undefined) return;
    this.#keysByWorker.delete(workerId);
    offer.workers -= 1;
    if (offer.workers > 0) return;
    this.#offers.delete(key);
    this.#sort();
  }

  /** Returns the defaults of the handler of such tasks, if it has any. */
  find(queue: string, handler: string): DeclaredOptions | undefined {
    let found: DeclaredOptions | undefined;
    for (const offer of this.#oldestFirst) {
      const own = findOwn(offer, queue, handler);
      if (own !== undefined) found = found === undefined ? own : { ...found, ...own };
    }
    return found;
  }

  /** Like `find`, but undefined for a batch handler without defaults, whose tasks need no check. */
  findDefaults(queue: string, handler: string): DeclaredOptions | undefined {
    const declared = this.find(queue, handler);
    return declared?.batch !== undefined && Object.keys(declared).length === 1 ? undefined : declared;
  }

  /** Returns how such tasks are grouped, if their handler is a batch handler. */
  findPolicy(queue: string, handler: string | undefined): BatchPolicy | undefined {
    return this.isEmpty || handler === undefined ? undefined : this.find(queue, handler)?.batch;
  }

  /** Returns the defaults of a task's handler, if the spec lacks some of them. */
  findLacking(spec: Pick<StoredSpec, 'value' | 'isDue'>): DeclaredOptions | undefined {
    if (this.isEmpty) return undefined;
    const { queue, work }: TaskSpec = spec.value;
    const declared =
      work.kind === 'handler' && !isWorkflow({ work }) ? this.findDefaults(queue, work.handler) : undefined;
    return declared && findDefaultsChange(spec, declared) && declared;
  }

  #sort(): void {
    this.#oldestFirst = [...this.#offers.values()].sort((a, b) => a.startedAt - b.startedAt);
  }
}

function findOwn({ queues, handlers, declared }: Offer, queue: string, handler: string): DeclaredOptions | undefined {
  const isNamed = handlers.has(handler);
  const own = declared.get(isNamed ? handler : FALLBACK_HANDLER);
  if (own === undefined) return undefined;
  if (isNamed) return queues.includes(queue) || (own.queue && queue === SPEC_DEFAULTS.queue) ? own : undefined;
  // The queue of a fallback handler would draw the tasks of all other handlers away from their workers.
  const { queue: _, ...others } = own;
  return queues.includes(queue) ? others : undefined;
}
