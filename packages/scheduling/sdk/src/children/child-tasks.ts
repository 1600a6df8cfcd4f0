import { messageOf, unreachable } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { ClientTls, Coordination } from '@reeve/client';
import { type Join, JoinStore, StepFactsStore } from '@reeve/task-store';
import { Layout, type ScheduleTick, type Shard, type TaskId, type TaskStatus, type TraceContext } from '@reeve/tasks';
import { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { MembershipReader } from '../query/membership-reader.ts';
import { ReeveError } from '../reeve-error.ts';
import { FinalStatuses } from '../results/final-statuses.ts';
import type { Wait } from '../results/pending-waits.ts';
import { type HandleContext, SubmittedTask } from '../results/submitted-task.ts';
import type { TaskReport } from '../results/task-handle.ts';
import { Submitter } from '../submit/submitter.ts';
import { buildSpec, type TaskRequest } from '../submit/task-request.ts';
import { LargeValues } from '../values/large-values.ts';
import { selectHosts } from './broadcast-hosts.ts';
import { childId, listEarlierChildIds, type Parent } from './child-id.ts';
import type { BroadcastHosts, ChildAnswer, ChildMark, ChildPlacement, ChildRequest } from './child-request.ts';
import { FamilySizes, TASK_OVERHEAD_BYTES } from './family-sizes.ts';
import { JoinRecorder } from './join-recorder.ts';
import type { InheritedOptions } from './parent-options.ts';
import { countRuns, readWaits } from './predecessor.ts';
import { resumeStep } from './resume-step.ts';
import { SharedLimits } from './shared-limits.ts';
import { SubmitWindow } from './submit-window.ts';

export { expandFanOut } from '../submit/task-request.ts';
export { childId } from './child-id.ts';

/** The timeout of requests other than waits. */
const TIMEOUT_MS = 30_000;

/** The root znode, and a client that the caller opens and closes. */
export interface ChildTasksOptions {
  readonly client: Coordination;
  readonly root: string;
  /** The connect string, for error messages. */
  readonly connect: string;
  /** Verifies history processes. */
  readonly tls?: ClientTls | undefined;
}

/** The attempt that makes a request. */
export interface RequestingParent extends Parent, InheritedOptions {}

type WaitRequest = Extract<ChildRequest, { readonly do: 'finished' }>;

const ABORTED: ChildAnswer = { kind: 'failed', facts: { code: 'aborted' }, message: 'The operation was aborted.' };

interface Submission {
  readonly do: 'submit' | 'submit_step';
  readonly task: TaskRequest;
  readonly mark?: ChildMark | undefined;
  readonly trace?: TraceContext | undefined;
  readonly schedule?: ScheduleTick;
  readonly shard?: Shard;
  readonly attached?: boolean | undefined;
  readonly cleanUp?: true;
  readonly ifTaken?: 'refuse';
  readonly ignoresQuota?: boolean | undefined;
  readonly isUnwanted?: () => boolean;
}

/** Submits and tracks child tasks for handlers, using the worker's session. */
export class ChildTasks {
  readonly #connection: ReconnectingClient;
  readonly #submitter: Submitter;
  readonly #handles: HandleContext;
  readonly #sizes: FamilySizes;
  readonly #joins: JoinRecorder;
  readonly #limits: SharedLimits;
  /** By the abort signal of each attempt. */
  readonly #windows = new WeakMap<AbortSignal, SubmitWindow>();

  constructor({ client, root, connect, tls }: ChildTasksOptions) {
    const layout = new Layout(root);
    const open = () => Promise.reject(new ReeveError({ code: 'closed' }, 'The worker lost its session.'));
    this.#connection = new ReconnectingClient({ client, open, connect, root, tls, timeoutMs: TIMEOUT_MS });
    this.#submitter = new Submitter(this.#connection, layout, () => undefined);
    this.#sizes = new FamilySizes(this.#connection);
    this.#joins = new JoinRecorder(this.#connection, layout);
    this.#limits = new SharedLimits(this.#connection, layout);
    this.#handles = {
      connection: this.#connection,
      layout,
      finalStatuses: new FinalStatuses(this.#connection, layout),
    };
  }

  /** Executes a handler's request. `signal` aborts waits. Never rejects. */
  answer(parent: RequestingParent, request: ChildRequest, signal: AbortSignal): Promise<ChildAnswer> {
    try {
      if (request.do === 'submit' || request.do === 'submit_step') return this.#enqueue(parent, request, signal);
      if (request.do === 'finished' && request.how !== 'joined') return this.#wait(parent, request, signal);
      return this.#do(parent, request, signal).then(toDone, toFailed);
    } catch (error) {
      return Promise.resolve(toFailed(error));
    }
  }

  /** Aborts all waits. Does not close the client. */
  async close(): Promise<void> {
    await this.#connection.close();
  }

  #do(
    parent: Parent,
    request: Exclude<ChildRequest, { readonly do: 'submit' | 'submit_step' }>,
    signal: AbortSignal,
  ): Promise<unknown> {
    switch (request.do) {
      case 'is_blocking':
        return this.#limits.isBlocking(parent.taskId, request.taskId);
      case 'list_hosts':
        return this.#listHosts(request.task);
      case 'finished':
        return new SubmittedTask(
          request.taskId,
          { ...this.#handles, caller: () => parent.taskId },
          request.how,
        ).finished({ signal });
      case 'find_joined':
        return this.#connection.run(
          (client, options) =>
            new JoinStore(client, this.#handles.layout).findJoined(request.taskId, request.childId, options),
          {},
        );
      case 'add_step_fact':
        return this.#connection.run((client) =>
          new StepFactsStore(client, this.#handles.layout).add(
            { taskId: parent.taskId, step: request.step },
            { run: parent.redriven, fact: request.fact },
          ),
        );
      case 'list_step_facts':
        return this.#connection.run((client, options) =>
          new StepFactsStore(client, this.#handles.layout).list(request, options),
        );
      case 'read_waits':
        return readWaits(this.#handles, request.taskId, signal);
      case 'count_runs':
        return countRuns(this.#handles, request.taskId);
      case 'describe':
        return this.#describe(request.taskId, signal);
      case 'start':
        return this.#handle(request.taskId).start();
      case 'retry': {
        const { taskId, do: _, ...options } = request;
        return this.#handle(taskId).retry(options);
      }
      case 'resume_step':
        return resumeStep(this.#handles, { ...request, workflow: parent, signal });
      case 'cancel': {
        const { taskId, do: _, canceller = 'handler', ...options } = request;
        return this.#handle(taskId).cancelAs(canceller, options);
      }
      default:
        return unreachable(request);
    }
  }

  /** Includes a large result, because a handler cannot download one. */
  async #describe(taskId: TaskId, signal: AbortSignal): Promise<TaskReport> {
    const report = await this.#handle(taskId).describe();
    return report.status?.resultBlob === undefined
      ? report
      : { ...report, status: await this.#loadResult(report.status, signal) };
  }

  /** Outlasts an outage of the store, which the parent would mistake for a failure of its child. */
  #loadResult(status: TaskStatus, signal: AbortSignal): Promise<TaskStatus> {
    return LargeValues.of(this.#handles).loadResult(status, {
      signal,
      timeoutMs: Number.POSITIVE_INFINITY,
      isCached: true,
    });
  }

  async #listHosts(task: TaskRequest): Promise<BroadcastHosts> {
    const { layout } = this.#handles;
    const workers = await this.#connection.run(async (client, request) => {
      // This worker's server may not have seen a worker that registered before the submit.
      await client.sync(layout.root, request);
      return new MembershipReader(client, layout, request).workers();
    }, {});
    return selectHosts(
      workers.flatMap(({ record }) => record ?? []),
      buildSpec(task, Date.now()),
    );
  }

  #handle(taskId: TaskId): SubmittedTask {
    return new SubmittedTask(taskId, this.#handles);
  }

  #enqueue(parent: RequestingParent, submission: Submission, signal: AbortSignal): Promise<ChildAnswer> {
    const { task } = submission;
    this.#sizes.add(signal, 'payload' in task ? task.payload : undefined, TASK_OVERHEAD_BYTES);
    const window = this.#windows.get(signal) ?? new SubmitWindow();
    this.#windows.set(signal, window);
    return window.run(() => {
      try {
        return this.#submit(parent, submission, signal);
      } catch (error) {
        return Promise.resolve(toFailed(error));
      }
    });
  }

  #submit(
    parent: RequestingParent,
    { do: verb, task, mark, trace, schedule, attached, cleanUp, ifTaken, ignoresQuota, shard, isUnwanted }: Submission,
    signal: AbortSignal,
  ): Promise<ChildAnswer> {
    const child = mark && ({ taskId: childId(parent, mark), same: 'key' in mark ? 'by key' : 'by content' } as const);
    const onRefused = () => this.#sizes.requireFit(signal);
    const plan = {
      parent: parent.taskId,
      inherited: parent,
      signal,
      onRefused,
      isUnwanted,
      child,
      childKey: verb === 'submit' && mark && 'key' in mark ? mark.key : undefined,
      replaces: mark && parent.redriven > 0 ? listEarlierChildIds(parent, mark) : undefined,
      trace,
      schedule,
      attached,
      cleanUp,
      ifTaken,
      ignoresQuota,
      shard,
    };
    const placed = this.#submitter.submitChild(task, plan);
    const toPlaced = ([placement]: readonly ChildPlacement[]) => {
      this.#sizes.noteProgress(signal);
      return placement?.how === 'joined'
        ? this.#recordJoin(placement, parent, verb === 'submit_step' ? mark : undefined)
        : toDone(placement);
    };
    return placed.then(toPlaced, mark === undefined ? toFailed : toFailedChild);
  }

  async #recordJoin(placement: ChildPlacement, parent: Parent, stepMark: ChildMark | undefined): Promise<ChildAnswer> {
    const step: Join['step'] = stepMark && {
      key: 'key' in stepMark ? stepMark.key : '',
      childId: childId(parent, stepMark),
    };
    const isRecorded = await this.#joins.record({ taskId: placement.taskId, joiner: parent.taskId, step });
    return toDone(isRecorded || step === undefined ? placement : { ...placement, isUnrecorded: true });
  }

  /** Like `SubmittedTask.finished`, with less memory per wait: a parent may wait for many thousands of children. */
  #wait(parent: Parent, { taskId, how }: WaitRequest, signal: AbortSignal): Promise<ChildAnswer> {
    if (signal.aborted) return Promise.resolve(ABORTED);
    const { finalStatuses } = this.#handles;
    return new Promise((resolve) => {
      const settle = (answer: ChildAnswer) => {
        unsubscribe();
        resolve(answer);
      };
      const wait: Wait = {
        taskId,
        origin: how,
        waiter: parent.taskId,
        resolve: (status) => {
          this.#sizes.add(signal, status.result);
          this.#sizes.noteProgress(signal);
          if (status.resultBlob === undefined) settle(toDone(status));
          else void this.#loadResult(status, signal).then(toDone, toFailed).then(settle);
        },
        reject: (error) => settle(toFailed(error)),
      };
      const unsubscribe = onAbort(signal, () => {
        finalStatuses.remove(wait);
        resolve(ABORTED);
      });
      finalStatuses.add(wait);
    });
  }
}

function toDone(value: unknown): ChildAnswer {
  return { kind: 'done', value };
}

function toFailed(error: unknown): ChildAnswer {
  if (error instanceof ReeveError) return { kind: 'failed', facts: error.facts, message: messageFor(error) };
  return { kind: 'failed', facts: { code: 'refused' }, message: messageOf(error) };
}

/** For a child whose id derives from its key or position. */
function toFailedChild(error: unknown): ChildAnswer {
  return toFailed(isTaken(error) ? outOfOrder(error) : error);
}

/** Makes clear that it is the worker, not the submitter, that lacks a role. */
function messageFor({ facts, message }: ReeveError): string {
  return facts.reason === 'no_auth' ? `The worker is not authorized to do this for the task: ${message}` : message;
}

function isTaken(error: unknown): error is ReeveError {
  return error instanceof ReeveError && error.code === 'task_exists';
}

function outOfOrder(cause: ReeveError): ReeveError {
  const advice = 'If the order or payloads of children can differ between attempts, give each child a `childKey`.';
  const message = `An earlier attempt submitted a different task as this child (${cause.facts.taskId}).`;
  return new ReeveError({ ...cause.facts, advice }, message, { cause });
}
