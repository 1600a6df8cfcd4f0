import type { StoredFleet } from '@reeve/fleets';
import type { ScheduleReport, TaskChange, TaskReport } from '@reeve/sdk';
import { programName, type TaskSpec } from '@reeve/tasks';
import type { Caller } from './caller.ts';

type Status = NonNullable<TaskReport['status']>;
type TaskError = NonNullable<Status['error']>;

/** What is left out for those who may not see it. */
const HIDDEN = ['payload', 'result', 'log'];

/** A task as the caller may see it. */
export function reportFor({ may }: Caller, report: TaskReport): object {
  if (may.includes('payloads')) return report;
  const { spec, status, retry } = report;
  return {
    ...report,
    spec: withoutInput(spec),
    ...(status && { status: withoutOutput(status) }),
    ...(retry && { retry: withoutOutput(retry) }),
    omitted: spec.notify === undefined ? HIDDEN : [...HIDDEN, 'notify'],
  };
}

/** A schedule as the caller may see it: its task has a payload as any other. */
export function scheduleFor({ may }: Caller, report: ScheduleReport): ScheduleReport | object {
  if (may.includes('payloads')) return report;
  const omitted = report.task.notify === undefined ? ['payload'] : ['payload', 'notify'];
  return { ...report, task: withoutInput(report.task), omitted };
}

type FleetSpec = StoredFleet['record']['revisions'][number]['spec'];

/** What is wanted of a fleet, as the caller may see it: passwords often stand in variables. */
export function fleetSpecFor({ may }: Caller, spec: FleetSpec): object {
  if (may.includes('payloads')) return spec;
  const { env: _, ...rest } = spec;
  return { ...rest, omitted: ['env'] };
}

/** Whoever knows the address that is notified could write there as well. */
function withoutInput({ work, notify: _, ...rest }: Pick<TaskSpec, 'work' | 'notify'>): object {
  const shown =
    work.kind === 'handler'
      ? { kind: work.kind, handler: work.handler }
      : { kind: work.kind, argv: [programName(work)] };
  return { ...rest, work: shown };
}

/** A change without what the task has returned or written. */
export function withoutPayloads(change: TaskChange): TaskChange {
  return change.kind === 'finished' ? { ...change, status: withoutOutput(change.status) } : change;
}

function withoutOutput<
  T extends Partial<Pick<Status, 'result' | 'log' | 'error'>> & { readonly lastError?: TaskError },
>(record: T): T {
  const { result: _, log: __, error, lastError, ...rest } = record;
  return {
    ...rest,
    ...(error && { error: inShort(error) }),
    ...(lastError && { lastError: inShort(lastError) }),
  } as T;
}

function inShort({ code, message }: TaskError): TaskError {
  return { code, message };
}
