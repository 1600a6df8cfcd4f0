import { isDeepStrictEqual } from 'node:util';
import { specBytes, TaskStore, type UniqueTask } from '@reeve/task-store';
import {
  hasSerialKey,
  type Layout,
  type NewTask,
  type Tags,
  type TaskId,
  type TaskSpec,
  type TraceContext,
  tagsWithin,
} from '@reeve/tasks';
import { ParentTags } from '../children/parent-tags.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { translateError } from '../connection/translate-error.ts';
import { ReeveError } from '../reeve-error.ts';
import { Admission } from './admission.ts';
import { newTaskId } from './task-id.ts';
import { buildSpec, type TaskRequest, taskIdOf } from './task-request.ts';
import { submitTraced } from './tracing.ts';
import { thenOf, type UniqueThen } from './unique-options.ts';
import { type Placed, submitUnique } from './unique-submitter.ts';

/** How a stream of tasks is submitted. */
export interface SubmitManyOptions {
  /** Fires to stop: what was acknowledged stays submitted. */
  readonly signal?: AbortSignal | undefined;
  /** The deadline of one batch, milliseconds; the SDK's `timeoutMs` unless given. */
  readonly timeoutMs?: number | undefined;
  /** How many tasks are sent together; 1 … 10000, 500 unless given. */
  readonly batchMax?: number | undefined;
  /** Who submits them, for those who ask later. */
  readonly by?: string | undefined;
}

/** Whose child a task is, and which, where its request names no id. */
export interface ChildPlan {
  readonly parent: TaskId;
  /** `by key`: whatever was submitted under this id is meant; `by content`: it must ask for the same. */
  readonly child: { readonly taskId: TaskId; readonly same: 'by key' | 'by content' } | undefined;
  /** The span in which its handler submits it. */
  readonly trace?: TraceContext | undefined;
  /** The scheduled run that a workflow passes on to its steps. */
  readonly schedule?: TaskSpec['schedule'] | undefined;
}

/** How many batches of one stream are under way together. */
const BATCHES_IN_FLIGHT = 4;
const BATCH_DEFAULT = 500;
const BATCH_MAX = 10_000;

/** Makes tasks of requests and hands them in. The ids are made here, so whatever was not acknowledged is sent again. */
export class Submitter {
  readonly #link: ReconnectingClient;
  readonly #layout: Layout;
  readonly #admission: Admission;
  readonly #parentTags: ParentTags;
  readonly #parent: () => TaskId | undefined;

  /** @param parent the task whose attempt submits */
  constructor(link: ReconnectingClient, layout: Layout, parent: () => TaskId | undefined) {
    this.#link = link;
    this.#layout = layout;
    this.#admission = new Admission(link, layout);
    this.#parentTags = new ParentTags(link, layout);
    this.#parent = parent;
  }

  async submit(request: TaskRequest, options: CallOptions): Promise<Placed> {
    const [placed] = await this.#send([newTask(request)], options);
    return placed as Placed;
  }

  /** Submits a task for a parent. An earlier attempt of that may have submitted it as this `child`. */
  async submitChild(request: TaskRequest, { parent, child, trace, schedule }: ChildPlan): Promise<Placed> {
    const own = newTask(request);
    const task = schedule === undefined ? own : { ...own, spec: { ...own.spec, schedule } };
    const known = child && ({ taskId: child.taskId, id: child.same === 'by key' ? 'made' : 'given' } as const);
    const [placed] = await this.#submitNow([{ ...tracedBy(trace, task), ...known }], {}, parent);
    return placed as Placed;
  }

  /**
   * Submits a stream in batches; yields where each led, in order, once it is acknowledged. Where the stream fails, all
   * that it gave before is submitted and yielded first.
   */
  async *submitMany(
    requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
    options: SubmitManyOptions,
  ): AsyncGenerator<readonly Placed[]> {
    const { signal, timeoutMs, by } = options;
    const underWay: Promise<readonly Placed[]>[] = [];
    let lastSerial: Promise<unknown> = Promise.resolve();
    for await (const batch of batchesOf(requests, checkedBatch(options.batchMax ?? BATCH_DEFAULT))) {
      if ('failure' in batch) {
        for (const sent of underWay) yield await sent;
        throw batch.failure;
      }
      const tasks = by === undefined ? batch : batch.map((task) => ({ ...task, spec: { ...task.spec, by } }));
      const send = () => this.#send(tasks, { signal, timeoutMs });
      // A batch that is sent again after a lost connection would fall behind the batches in flight.
      const isSerial = tasks.some(({ spec }) => hasSerialKey(spec));
      const sent = isSerial ? lastSerial.then(send) : send();
      if (isSerial) lastSerial = sent;
      // Its failure is met below, in order; until then it is nobody's.
      sent.catch(() => {});
      underWay.push(sent);
      if (underWay.length >= BATCHES_IN_FLIGHT) yield await (underWay.shift() as Promise<readonly Placed[]>);
    }
    for (const sent of underWay) yield await sent;
  }

  #send(tasks: readonly OwnTask[], options: CallOptions): Promise<readonly Placed[]> {
    const queues = tasks.map(({ spec }) => spec.queue);
    return submitTraced({ queues }, (trace) => {
      const own = trace === undefined ? tasks : tasks.map((task) => tracedBy(trace, task));
      return this.#submitNow(own, options, this.#parent());
    });
  }

  async #submitNow(
    requested: readonly OwnTask[],
    options: CallOptions,
    parent: TaskId | undefined,
  ): Promise<readonly Placed[]> {
    const tags = parent === undefined ? {} : await this.#parentTags.of(parent, options);
    const tasks = parent === undefined ? requested : requested.map((task) => childOf({ parent, tags }, task));
    await this.#admission.check(options);
    try {
      if (tasks.length === 1 || !tasks.some(({ spec }) => hasSerialKey(spec))) return await this.#place(tasks, options);
      const placed: Placed[] = [];
      for (const group of groupInOrder(tasks)) placed.push(...(await this.#place(group, options)));
      return placed;
    } catch (error) {
      throw inDoubt(error, tasks);
    }
  }

  async #place(tasks: readonly OwnTask[], options: CallOptions): Promise<readonly Placed[]> {
    const unique = tasks.filter(isUnique);
    const others = unique.length === 0 ? tasks : tasks.filter((task) => !isUnique(task));
    const there = others.length === 0 ? new Map<TaskId, Meeting>() : await this.#submitOthers(others, options);
    const places = { link: this.#link, layout: this.#layout };
    const found = unique.length === 0 ? [] : await submitUnique(places, unique, options);
    const joined = new Map(unique.flatMap(({ taskId }, i) => (found[i]?.how === 'joined' ? [[taskId, found[i]]] : [])));
    const isOld = (task: OwnTask) => (isUnique(task) ? !joined.has(task.taskId) : there.has(task.taskId));
    const named = tasks.filter((task) => task.id === 'given' && isOld(task));
    const old = named.length === 0 ? new Set<TaskId>() : await this.#checkSame(named, there, options);
    return tasks.map((task) => {
      const other = joined.get(task.taskId);
      if (other === undefined) return { taskId: task.taskId, how: old.has(task.taskId) ? 'found' : 'submitted' };
      if (task.ifTaken === 'refuse') throw duplicate(task, other.taskId);
      return other;
    });
  }

  /** Submits tasks without unique keys. Gives those that were there already. */
  async #submitOthers(tasks: readonly NewTask[], options: CallOptions): Promise<ReadonlyMap<TaskId, Meeting>> {
    let tries = 0;
    const there = await this.#link.run((client, request) => {
      tries += 1;
      return new TaskStore(client, this.#layout).submit(tasks, request);
    }, options);
    const how = tries === 1 ? 'at once' : 'after a lost answer';
    return new Map(there.map((taskId) => [taskId, how]));
  }

  /**
   * Submitting is silent about an id that is taken: right after a lost reply, wrong when it is another task's. Gives those
   * that this call has not made.
   */
  async #checkSame(
    tasks: readonly NewTask[],
    there: ReadonlyMap<TaskId, Meeting>,
    options: CallOptions,
  ): Promise<ReadonlySet<TaskId>> {
    const taskIds = tasks.map((task) => task.taskId);
    const specs = await this.#link.run(
      (client, request) => new TaskStore(client, this.#layout).readSpecs(taskIds, request),
      options,
    );
    const found = new Set<TaskId>();
    for (const [at, { taskId, spec }] of tasks.entries()) {
      const known = specs[at];
      if (known?.kind !== 'found') continue;
      if (!isSame(known.value, spec)) throw taken(taskId);
      // What an earlier try of this call has written has its time.
      if (there.get(taskId) === 'at once' || known.value.submittedAt !== spec.submittedAt) found.add(taskId);
    }
    return found;
  }
}

/**
 * Checks a task as `submit` does, without sending it: to find out about all of many before the first one is submitted.
 *
 * @throws ReeveError `invalid_task`
 */
export function checkTask(request: TaskRequest): void {
  const { taskId, spec } = newTask(request);
  try {
    specBytes(taskId, spec);
  } catch (error) {
    throw translateError(error, '');
  }
}

/** A task to submit, and whether its id is new, so that nobody else can have it. */
interface OwnTask extends NewTask {
  readonly id: 'given' | 'made';
  readonly ifTaken: UniqueThen;
  /** What the spans of its attempts are to the one that submits it. */
  readonly spans: TaskRequest['trace'];
}

/** When a submit has met a task under its id: after a lost answer it may be its own. */
type Meeting = 'at once' | 'after a lost answer';

function isUnique(task: OwnTask): task is OwnTask & UniqueTask {
  return task.spec.unique !== undefined;
}

/**
 * Numbers the serial tasks, and splits the list where tasks with and without a unique key alternate: the two kinds are
 * written in separate transactions, and commit order decides which serial task runs first.
 */
function groupInOrder(tasks: readonly OwnTask[]): readonly (readonly OwnTask[])[] {
  const groups: OwnTask[][] = [];
  for (const [position, task] of tasks.entries()) {
    const previous = tasks[position - 1];
    if (previous === undefined || isUnique(previous) !== isUnique(task)) groups.push([]);
    groups.at(-1)?.push(hasSerialKey(task.spec) ? { ...task, spec: { ...task.spec, position } } : task);
  }
  return groups;
}

function newTask(request: TaskRequest): OwnTask {
  const spec = buildSpec(request, Date.now());
  const ifTaken = thenOf(request.unique);
  const spans = request.trace;
  if (request.id === undefined) return { taskId: newTaskId(), spec, id: 'made', ifTaken, spans };
  return { taskId: taskIdOf(request.id), spec, id: 'given', ifTaken, spans };
}

function tracedBy(trace: TraceContext | undefined, task: OwnTask): OwnTask {
  if (trace === undefined) return task;
  return { ...task, spec: { ...task.spec, trace: task.spans === 'child' ? { ...trace, as: 'child' } : trace } };
}

function childOf({ parent, tags }: { readonly parent: TaskId; readonly tags: Tags }, task: OwnTask): OwnTask {
  const all = tagsWithin(tags, task.spec.tags);
  return { ...task, spec: { ...task.spec, ...(Object.keys(all).length > 0 && { tags: all }), parent } };
}

/** Who gave up may submit a task again without doing it twice, by its id. */
function inDoubt(error: unknown, [task, ...more]: readonly OwnTask[]): unknown {
  if (!(error instanceof ReeveError) || task === undefined || more.length > 0) return error;
  if (error.code !== 'deadline_exceeded' && error.code !== 'aborted') return error;
  const { taskId } = task;
  const advice = `It may be submitted all the same: to try again without doing it twice, give it the id ${taskId}.`;
  return new ReeveError({ ...error.facts, taskId, advice }, error.message, { cause: error });
}

function taken(taskId: TaskId): ReeveError {
  const advice = 'Leave the id out to submit another task, or use "reeve tasks retry" to run that one again.';
  return new ReeveError({ code: 'task_exists', taskId, advice }, `task ${taskId} exists, and asks for something else`);
}

function duplicate({ spec }: NewTask, taskId: TaskId): ReeveError {
  const advice = 'Wait until that is finished, or join it: "then" and --unique-then say what to do.';
  const message = `the unique key ${JSON.stringify(spec.unique?.key)} is taken by task ${taskId}`;
  return new ReeveError({ code: 'task_duplicate', taskId, advice }, message);
}

/** The stream cut into batches; what it fails with comes last. */
async function* batchesOf(
  requests: Iterable<TaskRequest> | AsyncIterable<TaskRequest>,
  batchMax: number,
): AsyncGenerator<readonly OwnTask[] | { readonly failure: unknown }> {
  let batch: OwnTask[] = [];
  let failed: { readonly failure: unknown } | undefined;
  try {
    for await (const request of requests) {
      batch.push(newTask(request));
      if (batch.length < batchMax) continue;
      yield batch;
      batch = [];
    }
  } catch (failure) {
    failed = { failure };
  }
  if (batch.length > 0) yield batch;
  if (failed !== undefined) yield failed;
}

function checkedBatch(batchMax: number): number {
  if (Number.isInteger(batchMax) && batchMax >= 1 && batchMax <= BATCH_MAX) return batchMax;
  const message = `batchMax is ${batchMax}, but must be between 1 and ${BATCH_MAX}`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}

/**
 * Whether two specifications ask for the same, whenever and by whom each was submitted, wherever it was moved since.
 * Workers of earlier releases give a child no tags of its parent.
 */
export function isSame(a: TaskSpec, b: TaskSpec): boolean {
  const given = {
    submittedAt: 0,
    notBefore: 0,
    parent: undefined,
    trace: undefined,
    by: undefined,
    position: undefined,
  };
  const inherited = (a.parent ?? b.parent) === undefined ? {} : { tags: undefined };
  const moved = (a.moved ?? b.moved) === undefined ? {} : { queue: undefined, moved: undefined };
  const ignored = { ...given, ...inherited, ...moved };
  const asked = (spec: TaskSpec) => JSON.parse(JSON.stringify({ ...spec, ...ignored })) as unknown;
  return isDeepStrictEqual(asked(a), asked(b));
}
