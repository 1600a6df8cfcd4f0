import type { FailedTry, ScheduleReport, TaskChange, TaskReport, TaskSteps } from '@reeve/sdk';
import type { StoredFleet } from '@reeve/task-store/fleets';
import { programName, type TaskSpec } from '@reeve/tasks';
import type { StepTry } from '@reeve/tasks/task';
import { type Caller, hasRight } from './caller.ts';

type Status = NonNullable<TaskReport['status']>;
type TaskError = NonNullable<Status['error']>;

/** Fields that require the "payloads" right. */
const REDACTED_FIELDS = ['payload', 'result', 'log'];

export function redactTask(caller: Caller, report: TaskReport): object {
  if (hasRight(caller, 'payloads', report.spec.queue)) return report;
  const { spec, status, retry, published, ...rest } = report;
  return {
    ...rest,
    spec: withoutInput(spec),
    ...(status && { status: withoutOutput(status) }),
    ...(retry && { retry: withoutOutput(retry) }),
    omitted: [
      ...REDACTED_FIELDS,
      ...(spec.notify === undefined ? [] : ['notify']),
      ...(published === undefined ? [] : ['published']),
    ],
  };
}

/** @param queue the task's queue, if it is known */
export function redactSteps(caller: Caller, { entries, signals }: TaskSteps, queue?: string): object {
  if (hasRight(caller, 'payloads', queue)) return { steps: entries, signals };
  const withoutPayload = <Signal extends { readonly payload?: unknown; readonly payloadBlob?: unknown }>({
    payload: _,
    payloadBlob: __,
    ...rest
  }: Signal) => rest;
  const steps = entries.map(({ value: _, valueBlob: __, error, failedTries, lastTry, signal, ...rest }) => ({
    ...rest,
    ...(failedTries && { failedTries: failedTries.map(redactFailedTry) }),
    ...(lastTry && { lastTry: redactTry(lastTry) }),
    ...(error && { error: redactError(error) }),
    ...(signal && { signal: withoutPayload(signal) }),
  }));
  return { steps, signals: signals.map(withoutPayload), omitted: ['value', 'payload'] };
}

export function redactSchedule(caller: Caller, report: ScheduleReport): ScheduleReport | object {
  if (hasRight(caller, 'payloads', report.task.queue)) return report;
  const omitted = report.task.notify === undefined ? ['payload'] : ['payload', 'notify'];
  return { ...report, task: withoutInput(report.task), omitted };
}

type FleetSpec = StoredFleet['record']['revisions'][number]['spec'];

/** Redacts a fleet's environment variables, which often contain passwords. */
export function redactFleetSpec(caller: Caller, spec: FleetSpec): object {
  if (hasRight(caller, 'payloads')) return spec;
  const { env: _, ...rest } = spec;
  return { ...rest, omitted: ['env'] };
}

/** The fields of fleets and hosts whose lines after the first are a worker's log. */
const FLEET_LOG_FIELDS: ReadonlySet<string> = new Set(['problem', 'reason', 'failure', 'comment']);

/** Redacts the log lines in a report about fleets, as the route for logs would. */
export function redactFleetLogs(caller: Caller, report: object): object {
  if (hasRight(caller, 'payloads')) return report;
  return JSON.parse(JSON.stringify(report), (name, value) =>
    FLEET_LOG_FIELDS.has(name) && typeof value === 'string' ? value.split('\n')[0] : value,
  );
}

/** Also removes the webhook URL, because knowing it is enough to post to it. */
function withoutInput({ work, notify: _, ...rest }: Pick<TaskSpec, 'work' | 'notify'>): object {
  const shown =
    work.kind === 'handler'
      ? { kind: work.kind, handler: work.handler }
      : { kind: work.kind, argv: [programName(work)] };
  return { ...rest, work: shown };
}

/** Removes the result and output from a task event. */
export function redactChange(change: TaskChange): TaskChange {
  return change.kind === 'finished' ? { ...change, status: withoutOutput(change.status) } : change;
}

function withoutOutput<
  T extends Partial<Pick<Status, 'result' | 'resultBlob' | 'log' | 'error'>> & {
    readonly lastError?: TaskError;
    readonly logged?: unknown;
  },
>(record: T): T {
  const { result: _result, resultBlob: _blob, log: _log, logged: _logged, error, lastError, ...rest } = record;
  return {
    ...rest,
    ...(error && { error: redactError(error) }),
    ...(lastError && { lastError: redactError(lastError) }),
  } as T;
}

function redactFailedTry(tried: FailedTry): FailedTry {
  const { attempt, finishedAt, error } = tried;
  return { attempt, ...redactTry(tried), finishedAt, error: { message: error.message } };
}

function redactTry({ startedAt, waitedMs }: StepTry): StepTry {
  return { startedAt, ...(waitedMs !== undefined && { waitedMs }) };
}

function redactError({ code, message }: TaskError): TaskError {
  return { code, message };
}
