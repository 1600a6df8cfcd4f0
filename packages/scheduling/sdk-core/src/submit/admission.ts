import type { Coordination } from '@reeve/client';
import { existAll, findCleanUpTasks, TaskStoreError, toDataRecord } from '@reeve/task-store';
import {
  type Backlogs,
  decodeFullQueues,
  decodeRecord,
  type Fullness,
  type Layout,
  type NewTask,
  namespaceAt,
} from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';

/** How long the published limits are cached. */
const CACHE_MS = 100;
const QUEUE_RETRY_AFTER_MS = 1_000;

/** A task that asks for admission. */
export interface Applicant extends NewTask {
  /** Set for the step with which a workflow keeps making progress in a full namespace. */
  readonly ignoresQuota?: boolean | undefined;
  /** Set for a task that a handler emits. */
  readonly ignoresBacklog?: boolean | undefined;
}

/** The limits that the primary has reported as reached. */
interface Published {
  readonly namespace: Fullness | undefined;
  /** Undefined if no queue has a maximum backlog. */
  readonly queues: Backlogs | undefined;
}

/** Checks the namespace quota and the maximum backlogs of queues before a submit. */
export class Admission {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  /** Undefined for the default namespace, which has no quota. */
  readonly #namespace: string | undefined;
  #published: Published | undefined;
  #freshUntil = 0;
  #reading: Promise<Published> | undefined;
  #waiting = 0;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#namespace = namespaceAt(layout.root)?.namespace;
  }

  /**
   * Returns undefined if the tasks may be written at once. Concurrent calls share one read, and keep their order.
   *
   * @throws ReeveError `namespace_full`, `queue_full`, `not_initialised`, `refused`
   */
  check(tasks: readonly Applicant[], options: CallOptions): Promise<void> | undefined {
    // A later submit must not pass those that wait for a read.
    return this.#waiting === 0 && this.#isKnownOpen(tasks) ? undefined : this.#checkAfterRead(tasks, options);
  }

  /** Makes the next check wait for a read, unless the last one is fresh. */
  dropStale(): void {
    if (performance.now() >= this.#freshUntil) this.#published = undefined;
  }

  #isKnownOpen(tasks: readonly Applicant[]): boolean {
    if (this.#namespace === undefined && !tasks.some(obeysBacklog)) return true;
    const published = this.#published;
    if (published === undefined) return false;
    const isFresh = performance.now() < this.#freshUntil;
    const isLimited = this.#namespace !== undefined || published.queues !== undefined;
    if (isLimited) return isFresh && this.#findRefusal(tasks, published) === undefined;
    if (!isFresh) this.#refreshInBackground();
    return true;
  }

  async #checkAfterRead(tasks: readonly Applicant[], options: CallOptions): Promise<void> {
    this.#waiting += 1;
    try {
      const published = await this.#connection.run(async (client, _request, call) => {
        const found = await call.until(this.#read(client));
        if (found === undefined) call.check(this.#connection.outage);
        return found;
      }, options);
      if (published === undefined || this.#findRefusal(tasks, published) === undefined) return;
      const added = await this.#dropCleanUps(await this.#dropExisting(tasks, options), options);
      const refusal = added.length === 0 ? undefined : this.#findRefusal(added, published);
      if (refusal !== undefined) throw refusal;
    } finally {
      this.#waiting -= 1;
    }
  }

  /** A repeated submit takes no room, and a parent repeats those of all its children whenever it resumes. */
  async #dropExisting(tasks: readonly Applicant[], options: CallOptions): Promise<readonly Applicant[]> {
    const paths = tasks.map(({ taskId }) => this.#layout.task(taskId));
    const exists = await this.#connection.run((client, request) => existAll(client, paths, request), options);
    return tasks.filter((_, at) => !exists[at]);
  }

  /** Cancelling tasks is how an operator makes room, so it must not cost them their compensations. */
  async #dropCleanUps(tasks: readonly Applicant[], options: CallOptions): Promise<readonly Applicant[]> {
    const unwritten = { kind: 'found', czxid: Number.POSITIVE_INFINITY, ctime: 0, version: 0 } as const;
    const specs = new Map(tasks.map(({ taskId, spec }) => [taskId, { value: spec, ...unwritten }]));
    const search = { layout: this.#layout, specs, isOwner: () => true };
    const cleanUps = await this.#connection.run(
      (client, request) => findCleanUpTasks(client, search, request),
      options,
    );
    return tasks.filter(({ taskId }) => !cleanUps.has(taskId));
  }

  /** Without any limit, a submit does not wait for a read. The submits after it obey a new limit. */
  #refreshInBackground(): void {
    this.#freshUntil = performance.now() + CACHE_MS;
    // A failure affects the submit too, which reports it.
    if (this.#reading === undefined) this.#connection.run((client) => this.#read(client)).catch(() => {});
  }

  #read(client: Coordination): Promise<Published> {
    this.#reading ??= this.#readNow(client).finally(() => {
      this.#reading = undefined;
    });
    return this.#reading;
  }

  async #readNow(client: Coordination): Promise<Published> {
    const { full, fullQueues, dataVersion } = this.#layout;
    const found = await client.multiRead([full, fullQueues, dataVersion].map((path) => ({ op: 'getData', path })));
    // Submits work on older data, but are refused on newer data.
    toDataRecord(this.#layout, found[2]);
    if (found[2]?.ok === false && found[2].code === 'no_node') await this.#requireRoot(client);
    const [namespace, queues] = found.map((result) => ('data' in result ? result.data : null));
    this.#published = {
      namespace: namespace ? decodeRecord('fullness', namespace) : undefined,
      queues: queues ? decodeFullQueues(queues) : undefined,
    };
    this.#freshUntil = performance.now() + CACHE_MS;
    return this.#published;
  }

  /** The folders of a new root could appear between the transactions of a bulk submit, which would then fail only in part. */
  async #requireRoot(client: Coordination): Promise<void> {
    const { root, primary } = this.#layout;
    await client.sync('/');
    if ((await client.exists(primary)) === undefined) throw new TaskStoreError({ code: 'not_initialised', root });
  }

  #findRefusal(tasks: readonly Applicant[], { namespace: fullness, queues }: Published): ReeveError | undefined {
    const namespace = this.#namespace;
    if (namespace !== undefined && fullness !== undefined && tasks.some(({ ignoresQuota }) => !ignoresQuota)) {
      const cause = new TaskStoreError({ code: 'namespace_full', namespace, ...fullness });
      return new ReeveError({ code: 'namespace_full' }, cause.message, { cause });
    }
    if (queues === undefined || queues.size === 0) return undefined;
    const queue = tasks.find((task) => obeysBacklog(task) && queues.has(task.spec.queue))?.spec.queue;
    if (queue === undefined) return undefined;
    const advice = `Retry later, add workers, or raise the limit with "reeve queues set ${queue} --max-backlog N".`;
    const message = `Queue "${queue}" has reached its maximum backlog of ${queues.get(queue)} waiting tasks.`;
    return new ReeveError({ code: 'queue_full', retryAfterMs: QUEUE_RETRY_AFTER_MS, advice }, message);
  }
}

/** Children do not: a queue that is full of their parents would never drain. */
function obeysBacklog({ spec, ignoresBacklog }: Applicant): boolean {
  return spec.parent === undefined && ignoresBacklog !== true;
}
