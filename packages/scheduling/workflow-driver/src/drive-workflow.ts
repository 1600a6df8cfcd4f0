import { type AttemptResult, failed, serializeValue, timeoutError } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { ProgressReport } from '@reeve/attempts/attempt/messages';
import { clampFraction, toProgressNote } from '@reeve/attempts/handler/progress-reporter';
import { DurableClient } from '@reeve/attempts/journal/durable-client';
import { messageOf } from '@reeve/base';
import { Suspender } from '@reeve/durable/engine/suspender';
import { type FamilyRecord, findFanOutKind, type WakeConditions } from '@reeve/tasks';
import { checkRun, parseFanOutRun } from '@reeve/workflows';
import { FanOutAttempt } from './fan-out-attempt.ts';
import { RetryingRequester, type SendRequest } from './retrying-requester.ts';
import { WorkflowAttempt } from './workflow-attempt.ts';
import { WorkflowTimer } from './workflow-timer.ts';

export type DrivenAttempt = Pick<WorkflowAttempt, 'run' | 'cancel'> & Partial<Pick<WorkflowAttempt, 'stop'>>;

interface DriveOptions {
  readonly requests: AttemptRequests;
  readonly resultBytesMax: number;
  /** Aborted when the worker stops driving the workflow. */
  readonly signal: AbortSignal;
  readonly onSuspend: (conditions: WakeConditions) => void;
  /** Called before the first step can start. */
  readonly onStart: (attempt: DrivenAttempt) => void;
}

/** Runs one attempt of a workflow, a sharded task or a broadcast. Its result has the start of the whole run. */
export async function driveWorkflow(spec: AttemptSpec, options: DriveOptions): Promise<AttemptResult> {
  const { taskId, run, work, timeoutMs, schedule } = spec;
  const { requests, resultBytesMax, signal, onSuspend, onStart } = options;
  const journal = new DurableClient({ ask: (request) => requests.journal(spec, request), onSuspend });
  signal.throwIfAborted();
  const ask: SendRequest = (request) => requests.child(spec, request);
  const log = (line: string) =>
    requests.output(spec, [{ at: Date.now(), stream: 'log', text: `${line}\n`, replay: 'same text' }]);
  const progress = ({ fraction, note }: ProgressReport) =>
    requests.progress(spec, { fraction: clampFraction(fraction), note: toProgressNote(note) });
  const opener = new RetryingRequester({ send: ask, signal, log });
  const [record] = await Promise.all([opener.request<FamilyRecord>({ do: 'open_record' }), journal.syncClock()]);
  signal.throwIfAborted();
  const suspender = new Suspender({ journal, onSuspend });
  signal.addEventListener('abort', () => suspender.stay());
  const saved = spec.checkpoint?.state;
  const save = (state: object) => requests.save(spec, state);
  const timer = new WorkflowTimer({ journal, suspender, timeoutMs, run, saved, save });
  const findFailure = (result: unknown) => {
    const encoded = serializeValue(result, { bytesMax: resultBytesMax, what: 'result' });
    return encoded.kind === 'failed' ? encoded : undefined;
  };
  let attempt: DrivenAttempt;
  try {
    const payload = work.kind === 'handler' ? work.payload : undefined;
    const shared = { owner: { taskId, run, schedule }, record, ask, log, progress, signal, journal, suspender };
    const kind = findFanOutKind(work);
    attempt =
      kind === undefined
        ? new WorkflowAttempt({ ...shared, run: checkRun(payload), checkResult: (value) => findFailure(value)?.error })
        : new FanOutAttempt({ ...shared, saved, save: timer.save, run: parseFanOutRun(kind, payload), resultBytesMax });
  } catch (error) {
    return failed('payload_invalid', `Invalid workflow: ${messageOf(error)}`, 'never');
  }
  await timer.start(() => attempt.cancel(timeoutError(timeoutMs)), signal);
  signal.throwIfAborted();
  onStart(attempt);
  const result = await attempt.run();
  const checked = result.kind === 'failed' ? result : (findFailure(result.result) ?? result);
  return { ...checked, startedAt: Date.now() - timer.elapsedMs };
}
