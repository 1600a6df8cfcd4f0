import { hash } from 'node:crypto';
import { ignoreCodes } from '@reeve/base';
import { STORED_FORMS } from '@reeve/base/values';
import type { TransactionPart } from '@reeve/client';
import { EventStore, ITEM_BYTES_MAX, measureParts, type StoredEvent } from '@reeve/task-store';
import {
  decodeUnique,
  type EmittedTask,
  encodeUnique,
  type Layout,
  type NewTask,
  SPEC_DEFAULTS,
  type Subscriber,
  type TaskId,
  type TaskSpec,
  type TraceContext,
  tagsWithin,
} from '@reeve/tasks';
import type { InheritedOptions } from '../children/parent-options.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { encryptSpec, needsEncryption } from '../encryption/tasks.ts';
import { parseDurationOption } from '../options/resolve-options.ts';
import { ReeveError } from '../reeve-error.ts';
import { Admission } from '../submit/admission.ts';
import { invalid } from '../submit/argument-checks.ts';
import { takeRequest } from '../submit/take-request.ts';
import { newTaskId } from '../submit/task-id.ts';
import { buildSpec, type TaskRequest } from '../submit/task-request.ts';
import { encodeTask } from '../submit/task-writer.ts';
import { PayloadUploader } from '../values/payload-uploader.ts';
import { checkEmitRequest, type EmitRequest } from './emit-request.ts';
import { EmitWriter, isInDoubt } from './emit-writer.ts';
import { type Emitted, requireEventName } from './event.ts';

const ID_FOR_MS_DEFAULT = 24 * 3_600_000;
/** Each further try follows a change of the subscribers. */
const TRIES_MAX = 10;
/** A multi of this size is measured with the ACLs of its znodes. A smaller one fits whatever they are. */
const MEASURED_BYTES_MIN = 64 * 1024;

interface EmittingTask extends Pick<InheritedOptions, 'encryptionKeyId' | 'sensitive'> {
  readonly taskId: TaskId;
  readonly restarts?: number | undefined;
}

/** What the process that emits knows besides the request. */
export interface EmitPlan extends CallOptions {
  readonly by?: string | undefined;
  readonly trace?: TraceContext | undefined;
  /** The task that emits. Its emits pass a full queue, which that task may have to drain. */
  readonly emitter?: EmittingTask | undefined;
  /** Identifies the call within that task. */
  readonly mark?: string | undefined;
}

interface KnownEvent extends StoredEvent {
  readonly check: TransactionPart;
  /** The same payload goes to every subscriber, so each task masks the paths of all. */
  readonly sensitive: readonly string[];
}

/** The state of one call. */
interface Emit {
  readonly request: EmitRequest;
  readonly plan: EmitPlan;
  readonly limits: CallOptions;
  /** The spec that its tasks would have without the defaults of their handlers. */
  readonly common: TaskSpec;
  /** `callId` is the same when a task repeats the call, which therefore gets the same result. */
  readonly receipt: { readonly path: string; readonly callId: string } | undefined;
}

/** Creates the tasks of an event's subscribers in one transaction (ADR 114). */
export class Emitter {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #admission: Admission;
  readonly #uploader: PayloadUploader;
  readonly #writer: EmitWriter;
  /** Only events that exist stay here, so `EVENTS_MAX` bounds it. The transaction of each emit checks that its entry is current. */
  readonly #events = new Map<string, Promise<KnownEvent>>();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#admission = new Admission(connection, layout);
    this.#uploader = new PayloadUploader(connection, layout);
    this.#writer = new EmitWriter(connection);
  }

  /** @param request has the stored form of its payload */
  async emit(request: EmitRequest, plan: EmitPlan): Promise<Emitted> {
    const limits = { signal: plan.signal, timeoutMs: plan.timeoutMs };
    const common = buildCommonSpec(request);
    const path = toReceiptPath(this.#layout, request, plan);
    const receipt = path === undefined ? undefined : { path, callId: toCallId(plan) };
    const emit: Emit = { request, plan, limits, common, receipt };
    let reading = this.#events.get(request.event) ?? this.#read(request.event);
    let event = await this.#await(reading, limits);
    for (let tries = 1; tries <= TRIES_MAX; tries += 1) {
      let refusal: { readonly error: unknown } | undefined;
      try {
        const tasks = await this.#write(emit, event);
        if (tasks !== undefined) return { tasks, duplicate: false };
      } catch (error) {
        if (isInDoubt(error)) throw error;
        refusal = { error };
      }
      // A refusal does not count for a duplicate, nor for subscribers that are out of date.
      const cached = this.#events.get(request.event);
      reading = cached === undefined || cached === reading ? this.#read(request.event) : cached;
      const [current, earlier] = await Promise.all([this.#await(reading, limits), this.#readReceipt(emit)]);
      if (earlier !== undefined) return earlier;
      if (refusal !== undefined && current.revision === event.revision) throw refusal.error;
      event = current;
    }
    const message = `The subscribers of event "${request.event}" keep changing. Nothing was emitted.`;
    throw new ReeveError({ code: 'refused', reason: 'task_contended' }, message);
  }

  /** Returns the current queue and keys of each subscriber. Rejects with `event_unknown`. */
  async listTargets(name: string): Promise<readonly { readonly queue: string; readonly keys: readonly string[] }[]> {
    const { subscribers } = await this.#read(requireEventName(name));
    return subscribers.map((one) => ({ queue: toQueue(one), keys: (one.options as Partial<TaskRequest>).keys ?? [] }));
  }

  /** Other emits share the read, so it has no limits of one caller. */
  #read(name: string): Promise<KnownEvent> {
    const reading = this.#connection.run(async (client, request) => {
      const store = new EventStore(client, this.#layout);
      const event = await store.read(name, request);
      if (event === undefined) throw unknownEventError(name);
      const sensitive = [...new Set(event.subscribers.flatMap((one) => one.sensitive))];
      return { ...event, sensitive, check: store.toCheck(name, event) };
    });
    this.#events.set(name, reading);
    reading.catch(() => this.#events.get(name) === reading && this.#events.delete(name));
    return reading;
  }

  #await(reading: Promise<KnownEvent>, limits: CallOptions): Promise<KnownEvent> {
    if ((limits.signal ?? limits.timeoutMs) === undefined) return reading;
    return this.#connection.run(async (_client, _request, call) => {
      const event = await call.until(reading);
      if (event === undefined) call.check(this.#connection.outage);
      return event as KnownEvent;
    }, limits);
  }

  /** Returns undefined if the emit has a receipt already, or if the subscribers have changed. */
  async #write(emit: Emit, event: KnownEvent): Promise<readonly EmittedTask[] | undefined> {
    const { plan, limits } = emit;
    const { keyring } = this.#connection;
    const plain = event.subscribers.map((subscriber) => buildTaskSpec(emit, subscriber, event));
    const specs = plain.some((spec) => needsEncryption(keyring, spec))
      ? await Promise.all(plain.map(async (spec) => encryptSpec(keyring, spec, undefined)))
      : plain;
    const ignoresBacklog = plan.emitter !== undefined;
    const tasks = specs.map((spec) => ({ taskId: newTaskId(), spec, id: 'made' as const, ignoresBacklog }));
    const admitting = this.#admission.check(tasks, limits);
    if (admitting !== undefined) await admitting;
    const emitted = event.subscribers.map(({ handler }, at) => ({ handler, taskId: (tasks[at] as NewTask).taskId }));
    return this.#uploader.run(tasks, limits, async (ready, options) => {
      const receipt = this.#toReceiptParts(emit, emitted);
      const creates = [...receipt, ...ready.map((task) => this.#toTaskPart(task))];
      const bytes = creates.reduce((sum, part) => sum + part.path.length + part.data.length, 0);
      if (bytes > MEASURED_BYTES_MIN) await this.#requireFit(emit, creates);
      const refusal = await this.#writer.write({ creates, check: event.check, bytes }, options);
      // Only an earlier try of this write can have created a task with one of its ids.
      const isWritten = refusal === undefined || (refusal.code === 'node_exists' && refusal.part >= receipt.length);
      return isWritten ? emitted : undefined;
    });
  }

  #toTaskPart(task: NewTask) {
    return { op: 'create', path: this.#layout.task(task.taskId), data: encodeTask(task).data } as const;
  }

  /** A receipt is deleted like a deduplication key: once its time is over, and the task that it names is gone. */
  #toReceiptParts({ request, plan, receipt }: Emit, tasks: readonly EmittedTask[]) {
    if (receipt === undefined) return [];
    const { path, callId } = receipt;
    // A task that restarts may never end, so its receipts must not wait for that.
    const owner = plan.emitter?.restarts ? undefined : plan.emitter?.taskId;
    const isTimed = request.id !== undefined || owner === undefined;
    const storedForMs = isTimed ? parseDurationOption(request.idFor ?? ID_FOR_MS_DEFAULT, 'idFor') : 0;
    const taskId = owner ?? tasks[0]?.taskId ?? newTaskId();
    return [{ op: 'create', path, data: encodeUnique({ taskId, storedForMs, emitted: { callId, tasks } }) } as const];
  }

  async #readReceipt({ receipt, limits }: Emit): Promise<Emitted | undefined> {
    if (receipt === undefined) return undefined;
    const [, found] = await this.#connection.run(
      (client, request) =>
        Promise.all([
          client.sync(this.#layout.root, request),
          client.getData(receipt.path, request).catch(ignoreCodes('no_node')),
        ]),
      limits,
    );
    const emitted = found && decodeUnique(found.data).emitted;
    return emitted && { tasks: emitted.tasks, duplicate: emitted.callId !== receipt.callId };
  }

  async #requireFit({ request, limits }: Emit, parts: readonly TransactionPart[]): Promise<void> {
    const bytes = await this.#connection.run(async (client) => measureParts(client, parts), limits);
    if (bytes <= ITEM_BYTES_MAX) return;
    throw invalid(
      `The tasks of event "${request.event}" have ${bytes} bytes together; the limit of one emit is ${ITEM_BYTES_MAX}.`,
      'Each subscriber gets a copy of the payload. Store the data elsewhere and emit its address.',
    );
  }
}

/** Returns the znode that makes an emit idempotent, if it has an id or a mark. */
export function toReceiptPath(
  layout: Layout,
  { event, id }: EmitRequest,
  { emitter, mark }: EmitPlan = {},
): string | undefined {
  if ((id ?? mark) === undefined) return undefined;
  return layout.emitReceipt(toHash(id === undefined ? [event, emitter?.taskId, mark] : [event, id]));
}

function toCallId({ emitter, mark }: EmitPlan): string {
  return mark === undefined ? newTaskId() : toHash([emitter?.taskId, mark]);
}

function toHash(parts: readonly unknown[]): string {
  return hash('sha256', JSON.stringify(parts)).slice(0, 32);
}

/** Validates all of a request, whatever the subscribers are. @throws ReeveError `invalid_task`, `invalid_argument` */
export function buildCommonSpec(request: EmitRequest): TaskSpec {
  checkEmitRequest(request);
  const { event: _, id: __, idFor: ___, ...options } = request;
  return buildSpec(takeRequest({ ...options, handler: 'subscriber' } as TaskRequest, STORED_FORMS), Date.now());
}

function buildTaskSpec({ request, plan, common }: Emit, { handler, options }: Subscriber, event: KnownEvent): TaskSpec {
  const { by, trace, emitter } = plan;
  const { tags, fairnessKey, encryptionKeyId = emitter?.encryptionKeyId } = common;
  const own = Object.keys(options).length === 0 ? common : buildSpec({ ...options, handler }, common.submittedAt);
  const sensitive = [...new Set([...event.sensitive, ...(common.sensitive ?? []), ...(emitter?.sensitive ?? [])])];
  return Object.assign(
    { ...own, work: { ...common.work, handler }, event: request.event },
    tags && own !== common && { tags: tagsWithin(own.tags ?? {}, tags) },
    fairnessKey !== undefined && { fairnessKey },
    sensitive.length > 0 && { sensitive },
    encryptionKeyId !== undefined && { encryptionKeyId },
    by !== undefined && { by },
    trace && { trace },
  );
}

export function toQueue({ options }: Subscriber): string {
  return (options as Partial<TaskRequest>).queue ?? SPEC_DEFAULTS.queue;
}

function unknownEventError(name: string): ReeveError {
  const advice = 'Check the name with "reeve events list", or start a worker that has a handler for the event.';
  const message = `No handler has ever subscribed to the event "${name}". Nothing was emitted.`;
  return new ReeveError({ code: 'event_unknown', advice }, message);
}
