/* The reference model of time: when a call of a handler can settle, and when a waiting task is due. */
import { toChildEntryName, toUndoName } from '@reeve/tasks/journal';
import { SPEC_DEFAULTS } from '@reeve/tasks/task';
import { GRACE_MS } from '../../settings.ts';
import { toSignalNames, toSignalTimeoutMs } from '../../swarm/interpreter.ts';
import type { ContextCall, Execution, Pass } from '../../swarm/observations.ts';
import type { Instruction } from '../../swarm/program.ts';
import type { JournalWrite } from '../journals.ts';
import type { RetryWrite } from '../task.ts';
import {
  type Evidence,
  findCancellation,
  findDueTime,
  findPeriod,
  findStartedMs,
  listPassesOfWork,
  listUndos,
  type Subject,
} from './subject.ts';
import { NEVER, type Period, positionOf, SLACK_MS, timeOf } from './timing.ts';

const REPLAY_PAUSE_MS = 2_000;
const JOIN_PAUSE_MS = 2_000;

/** A period without an assignment. */
export interface Wait extends Period {
  readonly cause: 'first' | 'backoff' | 'deferral' | 'suspension' | 'requeue' | 'undo';
  /** The task may start from `due.from`, and must be ready from `due.to`. */
  readonly due: Period;
}

export interface Policy {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
}

/** The retry policy of a task, or of one of its steps. */
export function toPolicy({ args }: Subject, step?: Instruction): Policy {
  const { retry } = SPEC_DEFAULTS;
  const backoffMs = step?.args.stepBackoffMs ?? args.backoffMs ?? retry.backoffMs;
  const backoffMaxMs = step?.args.stepBackoffMaxMs ?? Math.max(args.backoffMaxMs ?? retry.backoffMaxMs, backoffMs);
  return { attempts: step?.args.attempts ?? (args.retries ?? 0) + 1, backoffMs, backoffMaxMs };
}

/** The shortest and longest backoff after this many failures. Jitter takes off up to half, unless the last one names its delay. */
export function toBackoff({ backoffMs, backoffMaxMs }: Policy, failures: number, last?: Execution): Period {
  const namedMs = last?.outcome === 'failed' && last.abort === undefined ? last.instruction.args.retryInMs : undefined;
  const longestMs = Math.min(backoffMaxMs, backoffMs * 2 ** (failures - 1));
  return { from: namedMs ?? longestMs / 2, to: namedMs ?? longestMs };
}

export function hasFailed({ outcome, abort }: Execution): boolean {
  return abort === undefined ? outcome === 'failed' : abort.isTimeout;
}

/** When the worker stops waiting for the execution at the latest. */
export function findEndMs({ end, abort }: Execution): number {
  return Math.min(timeOf(end), timeOf(abort) + GRACE_MS);
}

const isReopenedWait = ({ entry }: JournalWrite) => entry.kind === 'signal' && entry.signals === undefined;

/** A pass that gets past an error outside steps waits once for the recorded calls of its `catch` block. */
export function findReplayPauseMs(subject: Subject, evidence: Evidence): number {
  return hasLeftCleanUp(listPassesOfWork(subject, evidence)) ? REPLAY_PAUSE_MS : 0;
}

function hasLeftCleanUp(passes: Subject['passes']): boolean {
  const isLeftBehind = ({ name, handles }: ContextCall, at: number) =>
    handles?.code === 'own' &&
    passes.slice(at + 1).some(({ calls }) => !calls.some((call) => call.name === name && call.handles?.code === 'own'));
  return passes.some(({ calls }, at) => calls.some((call) => call.kind !== 'decision' && isLeftBehind(call, at)));
}

/** A joined task that was cancelled with its parent may have an ancestor in common with the joiner, which waits to learn that. */
export function findJoinPauseMs({ passes, task }: Subject, { subjects }: Evidence): number {
  const awaited = passes.flatMap(({ calls }) => calls).flatMap(({ taskIds = [] }) => taskIds);
  const isCancelledWithParent = (other: Subject) =>
    other.parent !== undefined &&
    other.parent.task !== task &&
    other.run.status?.cancellation?.reason?.includes(other.parent.task.id);
  return subjects.some((other) => awaited.includes(other.task.id) && isCancelledWithParent(other)) ? JOIN_PAUSE_MS : 0;
}

/** A task without its payload waits for as long as the store has been failing. */
const STORE_OUTAGE_MS_MAX = 5_000;

const waitsBySubject = new WeakMap<Subject, readonly Wait[]>();

export function listWaits(subject: Subject, evidence: Evidence): readonly Wait[] {
  const known = waitsBySubject.get(subject);
  if (known !== undefined) return known;
  const { assignments, run } = subject;
  const first = { from: subject.from, to: assignments[0]?.from ?? subject.to };
  const waits: Wait[] = [{ ...first, cause: 'first', due: findDueTime(subject, evidence) }];
  for (const [i, claim] of run.claims.entries()) {
    const period = { from: assignments[i]?.to ?? NEVER, to: assignments[i + 1]?.from ?? subject.to };
    if (period.from >= period.to) continue;
    const write = run.retryWrites.find(({ commit }) => commit === claim.to);
    const pass = [...subject.undoPasses, ...subject.passes].findLast(({ fence }) => claim.fences.includes(fence));
    waits.push({ ...period, ...explainWait({ subject, evidence, pass, atMs: period.from }, write, waits) });
  }
  waitsBySubject.set(subject, waits);
  return waits;
}

interface Ended {
  readonly subject: Subject;
  readonly evidence: Evidence;
  readonly pass: Pass | undefined;
  readonly atMs: number;
}

/** The stored record tells only why the attempt ended. The times follow from the options and the program. */
function explainWait(
  ended: Ended,
  write: RetryWrite | undefined,
  earlier: readonly Wait[],
): Pick<Wait, 'cause' | 'due'> {
  const { subject, pass, atMs } = ended;
  const code = write?.lastError?.code;
  if ((atMs >= subject.undoFrom || pass?.isUndoing) && write !== undefined)
    return { cause: 'undo', due: { from: atMs, to: findUndoDueMs(ended) } };
  if (write?.suspended !== undefined) return { cause: 'suspension', due: { from: atMs, to: findWakeMs(ended) } };
  if (code === undefined || code === 'worker_lost' || code === 'worker_stopped')
    return { cause: 'requeue', due: { from: atMs, to: atMs } };
  if (code === 'blob_store_unavailable' && pass === undefined)
    return { cause: 'requeue', due: { from: atMs, to: atMs + STORE_OUTAGE_MS_MAX } };
  const started = subject.calls.filter(({ method, end }) => method === 'start' && timeOf(end) > atMs);
  const toDue = (from: number, delayMs: number) => ({
    from: Math.min(from, ...started.map(({ start }) => start.atMs)),
    to: Math.min(atMs + delayMs, findStartedMs(subject, atMs)),
  });
  const count = (wanted: Wait['cause']) => earlier.filter(({ cause }) => cause === wanted).length + 1;
  // A handler that has thrown has failed, even if a step defers: that ends the attempt only with the last step.
  const hasThrown = pass?.error !== undefined && pass.error.code !== 'deferred';
  const isFailure = hasThrown && findCancellation(subject, ended.evidence).from > timeOf(pass.end);
  // After its final error, a handler waits for its other branches, and one of those may still defer the task.
  const failedAt = isFailure && code !== 'deferred' ? positionOf(pass.end) : NEVER;
  // A step ends only when its chunks are stored, and the handler can throw meanwhile.
  const isOvertaken = ({ instruction, end }: Execution) =>
    isFailure && code === 'handler_failed' && instruction.args.chunks && timeOf(pass.end) - timeOf(end) < SLACK_MS;
  const executions = pass?.executions ?? [];
  const hasFailedFirst = executions.some(({ end }) => positionOf(end) > failedAt);
  const deferred = hasFailedFirst ? [] : executions.filter((one) => one.outcome === 'deferred' && !isOvertaken(one));
  if (deferred.length > 0 && code !== 'timed_out' && code !== 'step_failed') {
    const delayOf = ({
      instruction: {
        args: { backsOff, deferMs = 1 },
      },
    }: Execution) => (backsOff ? toBackoff(toPolicy(subject), count('deferral')) : { from: deferMs, to: deferMs });
    const from = Math.min(...deferred.map((execution) => timeOf(execution.end) + delayOf(execution).from));
    return { cause: 'deferral', due: toDue(from, Math.max(...deferred.map((execution) => delayOf(execution).to))) };
  }
  const backoff = toBackoff(
    toPolicy(subject),
    count('backoff'),
    pass?.executions.findLast(({ step }) => step === undefined),
  );
  const failedMs = Math.min(timeOf(pass?.end), timeOf(pass?.abort), atMs);
  return { cause: 'backoff', due: toDue(failedMs + backoff.from, backoff.to) };
}

/** The undo begins at once. After that, the task waits only for a child with an undo, or for the backoff or deferral of an undo. */
function findUndoDueMs({ subject, evidence, atMs }: Ended): number {
  const last = listUndos(subject.undoPasses).findLast(({ start }) => start.atMs <= atMs);
  if (last?.outcome === 'deferred') return atMs + (last.instruction.args.deferMs ?? 1);
  const children = evidence.subjects.filter(
    ({ job, parent, from }) => job.hasUndo && parent?.identity === subject.identity && from <= atMs,
  );
  const hasBegun = subject.undoPasses.some(({ start }) => start.atMs <= atMs);
  const idleMs = Math.max(atMs, ...(hasBegun ? children : []).map(({ to }) => to));
  if (last === undefined || !hasFailed(last)) return idleMs;
  const policy = toPolicy(subject, last.instruction);
  return Math.max(idleMs, findEndMs(last) + toBackoff(policy, last.step?.attempt ?? 1).to);
}

function findWakeMs({ subject, evidence, pass, atMs }: Ended): number {
  const { from: mayBeCancelledMs, to: cancelledMs } = findCancellation(subject, evidence);
  if (subject.kind === 'fan-out') {
    const parts = subject.children.filter(({ from }) => from <= atMs);
    return Math.min(cancelledMs > atMs ? cancelledMs : NEVER, Math.max(atMs, ...parts.map(({ to }) => to)));
  }
  const open = pass?.calls.filter(({ end }) => timeOf(end) > atMs) ?? [];
  if (pass === undefined || open.length === 0) return atMs;
  const isProtected = ({ isCleanUp, instruction }: ContextCall) => isCleanUp || instruction.args.shielded;
  // The cancellation reaches the other calls when the steps with `cancellable: false` have ended.
  const awaited = mayBeCancelledMs <= atMs && open.some(isProtected) ? open.filter(isProtected) : open;
  const wakeMs = (call: ContextCall) =>
    Math.min(findSettleMs(call, { subject, evidence, pass }), isProtected(call) ? NEVER : cancelledMs);
  return Math.max(atMs, Math.min(...awaited.map(wakeMs)));
}

export interface Caller {
  readonly subject: Subject;
  readonly evidence: Evidence;
  readonly pass: Pass;
}

/** When the call has no more reason to wait: it must settle, or its step must execute again. */
export function findSettleMs(call: ContextCall, caller: Caller): number {
  const { kind, instruction, start, taskIds = [] } = call;
  const finishMs = (taskId: string) =>
    caller.evidence.subjects.findLast(({ task, from }) => task.id === taskId && from <= start.atMs)?.to ?? NEVER;
  // The undo of a failure runs before the handler sees that failure.
  const keys = caller.evidence.submissions.flatMap(({ taskId = '', job }) =>
    taskIds.includes(taskId) ? job.name : [],
  );
  const names =
    kind === 'step' ? [call.name, toUndoName(call.name)] : keys.map((key) => toUndoName(toChildEntryName(key)));
  const dueMs = names.map((name) => findStepDueMs(name, caller));
  if (kind === 'result' || kind === 'step') return Math.max(start.atMs, ...dueMs, ...taskIds.map(finishMs));
  const durationMs = kind === 'sleep' ? (instruction.args.ms ?? 0) : (toSignalTimeoutMs(instruction) ?? NEVER);
  const signalMs = kind === 'signal' ? findPendingSignalMs(call, caller) : NEVER;
  const takenMs = findClosedMs(call) < Math.max(start.atMs, signalMs) + SLACK_MS ? NEVER : signalMs;
  const timeoutMs = findBeginMs(call, caller) + durationMs;
  return Math.max(start.atMs, Math.min(findClosedMs(call) < timeoutMs + SLACK_MS ? NEVER : timeoutMs, takenMs));
}

/** When a signal wait lost a race. From then on it need neither take a signal nor time out. */
export function findClosedMs({ kind, closedBy }: ContextCall): number {
  return kind === 'signal' ? timeOf(closedBy?.end) : NEVER;
}

/** When the wait began at the latest: when it was first recorded. */
export function findBeginMs({ name, start }: ContextCall, { subject, pass }: Caller): number {
  const { to } = findPeriod(pass, subject);
  const writes = subject.journal.filter(
    (write) => write.entry.name === name && write.commit.atMs <= to && !isReopenedWait(write),
  );
  const recorded = writes.find(({ commit }) => commit.atMs >= subject.from) ?? writes.at(-1);
  return recorded?.commit.atMs ?? start.atMs;
}

/** When a signal arrived that no other wait has taken. */
export function findPendingSignalMs({ name, instruction }: ContextCall, { subject, evidence }: Caller): number {
  if (instruction.args.answers) {
    const accepted = evidence.answers.filter(
      ({ taskId, wait, outcome, start }) =>
        taskId === subject.task.id && wait === name && outcome === 'accepted' && start.atMs >= subject.from,
    );
    return Math.min(NEVER, ...accepted.map(({ end }) => timeOf(end)));
  }
  const isTaken = (payload: number) =>
    subject.journal.some(({ entry }) => entry.name !== name && entry.signal?.payload === payload);
  const pending = evidence.signals.filter(
    (signal) =>
      signal.taskId === subject.task.id &&
      toSignalNames(instruction).includes(signal.name) &&
      evidence.subjects.some(
        ({ identity, task, from }) =>
          task === subject.task && identity === subject.identity && from <= signal.start.atMs,
      ) &&
      !isTaken(signal.payload),
  );
  return Math.min(NEVER, ...pending.map(({ accepted }) => timeOf(accepted)));
}

function findStepDueMs(name: string, { subject, evidence, pass }: Caller): number {
  const passes = evidence.subjects.flatMap((other) => (other.identity === subject.identity ? other.passes : []));
  const executions = passes.flatMap((other) => (other.fence <= pass.fence ? other.executions : []));
  const last = executions.findLast((execution) => execution.name === name);
  if (last === undefined) return 0;
  const { instruction } = last;
  const isOwn = pass.executions.includes(last);
  const endMs = isOwn ? findEndMs(last) : Math.min(findEndMs(last), pass.start.atMs);
  const policy = toPolicy(subject, instruction);
  const attempt = last.step?.attempt ?? 1;
  if (last.outcome === 'deferred' && !hasFailed(last)) return endMs + (instruction.args.deferMs ?? 1);
  return hasFailed(last) && attempt < policy.attempts ? endMs + toBackoff(policy, attempt, last).to : endMs;
}
