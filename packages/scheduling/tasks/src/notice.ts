import type { TransactionPart } from '@reeve/client';
import { encodeSpec } from './codec.ts';
import type { Layout } from './layout.ts';
import { programName } from './program-of.ts';
import { type NewTask, SPEC_DEFAULTS, type TaskId, type TaskSpec, type TaskStatus, type WorkerRecord } from './task.ts';
import { newTaskId, TASK_ID_RANDOM_BYTES } from './task-id.ts';

/** The queue of the tasks that tell somebody of something; consoles serve it. */
export const NOTICE_QUEUE = 'reeve-notify';
/** The handler of these tasks. */
export const NOTICE_HANDLER = 'reeve.notify';

/** Whether a worker is that of a console, which tells others of something and does nothing else. */
export function isNotificationWorker({ queues }: Pick<WorkerRecord, 'queues'>): boolean {
  return queues.every((queue) => queue === NOTICE_QUEUE);
}

/** The longest address that can be told of the end of a task, characters. */
export const NOTIFY_URL_MAX = 2_000;

/** What is told, as the receiver gets it. */
export interface NoticeEvent {
  /** `task.succeeded`, `problems.changed`, … */
  readonly type: string;
  /** When it happened, as ISO 8601. */
  readonly timestamp: string;
  /** The same for people: what chat programs show. */
  readonly text: string;
  readonly data: object;
}

/** The payload of a task that tells somebody of something. */
export interface Notice {
  readonly to: string;
  readonly event: NoticeEvent;
}

/** It is tried for hours: receivers have their maintenance, too. */
export const NOTICE_RETRY = { attemptsMax: 18, backoffMs: 5_000, backoffMaxMs: 3_600_000 };
const TIMEOUT_MS = 30_000;
/** A larger result is left out: whoever is told can ask for it. */
const RESULT_BYTES_MAX = 16 * 1024;
const TEXT_CHARACTERS_MAX = 500;
/** Makes the id of a notice another one than that of its task, though both are made of the same random bits. */
const MASK = 0x55;

/** The parts of a write that make a task: it, and the mark that somebody is to be told of its end. */
export function newTaskParts(
  layout: Layout,
  { taskId, spec }: NewTask,
  data = encodeSpec(spec),
): readonly TransactionPart[] {
  return [{ op: 'create', path: layout.task(taskId), data }, ...noticeMark(layout, { taskId, spec })];
}

/** The mark alone. It goes when the task is made that tells of the end, in the same write: so none is lost or told twice. */
export function noticeMark(layout: Layout, { taskId, spec }: NewTask): readonly TransactionPart[] {
  return spec.notify === undefined ? [] : [{ op: 'create', path: layout.notice(taskId), data: null }];
}

/** The task that tells `notice`; whoever makes it for the same thing gives it the same id. */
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

/** The task that tells of the end of another one: always the same for the same end. */
export function buildCompletionNotice(
  { taskId, spec }: NewTask,
  { status, now }: { readonly status: TaskStatus; readonly now: number },
): NewTask | undefined {
  if (spec.notify === undefined) return undefined;
  const event = eventOfEnd({ taskId, spec }, status);
  return buildNoticeTask({ to: spec.notify, event }, { taskId: noticeId(taskId, status.finishedAt), now });
}

function noticeId(taskId: TaskId, finishedAt: number): TaskId {
  const bytes = Buffer.from(taskId.replaceAll('-', '').slice(-2 * TASK_ID_RANDOM_BYTES), 'hex');
  return newTaskId(
    Math.floor(finishedAt),
    bytes.map((byte) => byte ^ MASK),
  );
}

function eventOfEnd({ taskId, spec }: NewTask, status: TaskStatus): NoticeEvent {
  const { work, queue, schedule } = spec;
  const { outcome, error, result, attempts, finishedAt, startedAt, workerId } = status;
  const isSmall = result === undefined || Buffer.byteLength(JSON.stringify(result)) <= RESULT_BYTES_MAX;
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
    ...(!isSmall && { omitted: ['result'] }),
  };
  const why = error === undefined ? '' : `: ${error.message}`;
  const text = `${name} ${WORDS[outcome]}${why}`.slice(0, TEXT_CHARACTERS_MAX);
  return { type: `task.${outcome}`, timestamp: new Date(finishedAt).toISOString(), text, data };
}

const WORDS = {
  succeeded: 'succeeded',
  failed: 'failed',
  cancelled: 'was cancelled',
  lost: 'was lost',
  expired: 'has expired',
} as const satisfies Readonly<Record<TaskStatus['outcome'], string>>;
