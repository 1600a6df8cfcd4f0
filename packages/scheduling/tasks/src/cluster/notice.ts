import { measureJson } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { findRetainMs } from '../lifecycle/retain.ts';
import { hasSensitiveSteps } from '../lifecycle/workflow-handler.ts';
import { isFairnessKey } from '../limits/fairness.ts';
import { programName } from '../names/program-name.ts';
import { NOTICE_QUEUE } from '../names/queue-name.ts';
import { encodeSpec } from '../records/codec.ts';
import type { Layout } from '../records/layout.ts';
import {
  type NewTask,
  SPEC_DEFAULTS,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
  type WorkerRecord,
} from '../records/task.ts';
import { newTaskId, TASK_ID_RANDOM_BYTES } from '../records/task-id.ts';

/** Whether the worker is a console's webhook sender. Its slots are no capacity for the application's tasks. */
export function isNotificationWorker({ queues }: Pick<WorkerRecord, 'queues'>): boolean {
  return queues.every((queue) => queue === NOTICE_QUEUE);
}

/** The total slots for the application's tasks. */
export function countSlots(
  workers: readonly { readonly record?: Pick<WorkerRecord, 'queues' | 'slots'> | undefined }[],
): number {
  return workers.reduce(
    (sum, { record }) => sum + (record === undefined || isNotificationWorker(record) ? 0 : record.slots),
    0,
  );
}

interface LoadedWorker {
  readonly record?: Pick<WorkerRecord, 'queues' | 'slots'> | undefined;
  readonly assigned: number;
  readonly calls?: number | undefined;
}

/** Counts those of the slots that are in use. A prefetched task takes none, and a bundle takes one. */
export function countBusySlots(workers: readonly LoadedWorker[]): number {
  return workers.reduce((sum, worker) => sum + Math.min(worker.calls ?? worker.assigned, countSlots([worker])), 0);
}

/** The handler of notification tasks. */
export const NOTICE_HANDLER = 'reeve.notify';

/** Maximum length of a webhook URL. */
export const NOTIFY_URL_MAX = 2_000;

/** The body of a webhook. */
export interface NoticeEvent {
  /** `task.succeeded`, `problems.changed`, … */
  readonly type: string;
  /** The event time in ISO 8601. */
  readonly timestamp: string;
  /** A readable summary, which chat applications display. */
  readonly text: string;
  readonly data: object;
}

/** The payload of a notification task. */
export interface Notice {
  readonly to: string;
  readonly event: NoticeEvent;
  /** The spec of the task that it reports has sensitive paths, which the console masks when it sends the event. */
  readonly sensitive?: true;
}

/** Retries last for hours, to outlast a receiver's maintenance. */
export const NOTICE_RETRY = { attemptsMax: 18, backoffMs: 5_000, backoffMaxMs: 3_600_000 };
const TIMEOUT_MS = 30_000;
/** A larger result is omitted. The receiver can fetch it. */
const RESULT_BYTES_MAX = 16 * 1024;
/** Maximum length of the text of a completion event. */
export const NOTICE_TEXT_MAX = 500;
/** Captures the host and port, without credentials. */
const URL_HOST = /^https?:\/\/(?:[^/?#]*@)?([^/?#]+)/i;
/** Makes a notification's id differ from its task's id, whose random bits it reuses. */
const MASK = 0x55;

/** Builds the operations that create a task: its znode and, if it has `notify`, its notification marker. */
export function newTaskParts(
  layout: Layout,
  { taskId, spec }: NewTask,
  data = encodeSpec(spec),
): readonly TransactionPart[] {
  return [{ op: 'create', path: layout.task(taskId), data }, ...noticeMark(layout, { taskId, spec })];
}

/** Builds the marker. It is deleted atomically with creating the notification task, so none is lost or duplicated. */
export function noticeMark(layout: Layout, { taskId, spec }: NewTask): readonly TransactionPart[] {
  return spec.notify === undefined ? [] : [{ op: 'create', path: layout.notice(taskId), data: null }];
}

/** Builds the task that delivers `notice`. Callers derive the id from the event, which deduplicates it. */
export function buildNoticeTask(
  notice: Notice,
  { taskId, now }: { readonly taskId: TaskId; readonly now: number },
): NewTask {
  const work = { kind: 'handler', handler: NOTICE_HANDLER, payload: notice } as const;
  const spec: TaskSpec = {
    ...SPEC_DEFAULTS,
    work,
    queue: NOTICE_QUEUE,
    retry: NOTICE_RETRY,
    timeoutMs: TIMEOUT_MS,
    submittedAt: now,
  };
  return { taskId, spec };
}

/** A webhook of a submit that joined the task through its unique key. */
export interface Subscription {
  readonly url: string;
  /** A hash of the URL: `SUBSCRIPTION_HASH_DIGITS` hexadecimal digits. */
  readonly hash: string;
}

export const SUBSCRIPTION_HASH_DIGITS = 2 * TASK_ID_RANDOM_BYTES;

/** A subscription is a marker named `<hash>~<taskId>` that holds the URL. It sorts into the bucket of its task. */
export function subscriptionMark(layout: Layout, taskId: TaskId, { url, hash }: Subscription): TransactionPart {
  return { op: 'create', path: layout.notice(`${hash}~${taskId}` as TaskId), data: Buffer.from(url) };
}

/** Splits the name of a marker. The marker of the task's own webhook has no hash. */
export function parseMarkName(name: string): { readonly taskId: TaskId; readonly hash: string | undefined } {
  const at = name.indexOf('~');
  return { taskId: name.slice(at + 1) as TaskId, hash: at < 0 ? undefined : name.slice(0, at) };
}

interface CompletionNoticeOptions {
  readonly status: TaskStatus;
  readonly now: number;
  readonly subscription?: Subscription | undefined;
}

/** Builds the task that reports a completion. The same completion and URL always give the same id. */
export function buildCompletionNotice(
  task: NewTask,
  { status, now, subscription }: CompletionNoticeOptions,
): NewTask | undefined {
  const to = subscription?.url ?? task.spec.notify;
  if (to === undefined) return undefined;
  const salt = Buffer.from(to === task.spec.notify ? '' : (subscription?.hash ?? ''), 'hex');
  const bytes = Buffer.from(task.taskId.replaceAll('-', '').slice(-2 * TASK_ID_RANDOM_BYTES), 'hex');
  const random = bytes.map((byte, at) => byte ^ MASK ^ (salt[at] ?? 0));
  const event = buildCompletionEvent(task, status);
  const { work, sensitive } = task.spec;
  const isSensitive = sensitive !== undefined || (work.kind === 'handler' && hasSensitiveSteps(work));
  const payload: Notice = { to, event, ...(isSensitive && { sensitive: true }) };
  const notice = buildNoticeTask(payload, { taskId: newTaskId(Math.floor(status.finishedAt), random), now });
  // The notification contains a copy of the result, so it gets the same retention as the task.
  const ms = findRetainMs(task.spec, status);
  const retain = ms === undefined ? {} : { retainMs: { succeeded: ms, failed: ms, cancelled: ms, lost: ms } };
  // Each receiver is a tenant, so that the backlog of one that hangs does not delay the others.
  const host = URL_HOST.exec(to)?.[1]?.toLowerCase();
  return { ...notice, spec: { ...notice.spec, ...retain, ...(isFairnessKey(host) && { fairnessKey: host }) } };
}

function buildCompletionEvent({ taskId, spec }: NewTask, status: TaskStatus): NoticeEvent {
  const { work, queue, schedule } = spec;
  const { outcome, error, result, attempts, finishedAt, startedAt, workerId } = status;
  const isSmall = result === undefined || measureJson(result) <= RESULT_BYTES_MAX;
  const what = work.kind === 'handler' ? { handler: work.handler } : { command: programName(work) };
  const name = work.kind === 'handler' ? work.handler : programName(work);
  const data = {
    taskId,
    outcome,
    queue,
    ...what,
    attempts,
    ...(workerId !== undefined && { workerId }),
    ...(startedAt !== undefined && { startedAt }),
    finishedAt,
    ...(schedule && { schedule: schedule.name }),
    ...(error && { error: { code: error.code, message: error.message } }),
    ...(result !== undefined && isSmall && { result }),
    ...((!isSmall || status.resultBlob !== undefined) && { omitted: ['result'] }),
  };
  const why = error === undefined ? '' : `: ${error.message}`;
  const text = `${name} ${OUTCOME_TEXT[outcome]}${why}`.slice(0, NOTICE_TEXT_MAX);
  return { type: `task.${outcome}`, timestamp: new Date(finishedAt).toISOString(), text, data };
}

const OUTCOME_TEXT = {
  succeeded: 'succeeded',
  failed: 'failed',
  cancelled: 'was cancelled',
  lost: 'was lost',
  expired: 'has expired',
} as const satisfies Readonly<Record<TaskStatus['outcome'], string>>;
