import type { WorkflowStep } from '@reeve/console/answers';
import type { TaskChildren } from '@reeve/console/run-answers';
import { hasEncryptedPart } from '@reeve/tasks/encrypted';
import { taskName } from '../../components/text/task-name.ts';
import type { Activity } from '../../components/time/time-scale.ts';
import { statusOf } from '../../data/task-status.ts';
import { listEvents, listTryPeriods, type Period, type Run, type RunEvent, userSteps } from './run-events.ts';
import type { Item } from './step-folds.ts';
import { isWaitStep, stepStatus } from './workflow-steps.ts';

/** Up to this many children are shown between the other events. More are grouped. */
export const CHILDREN_PER_PAGE = 20;

export type Child = TaskChildren['children'][number];

/** A row of a task's timeline, with what it shows. */
export type RunItem = Item &
  (
    | { readonly kind: 'event'; readonly event: RunEvent }
    | { readonly kind: 'child'; readonly child: Child }
    | { readonly kind: 'children'; readonly family: TaskChildren }
    | { readonly kind: 'workflow step'; readonly step: WorkflowStep }
  );

/** Lists a task's attempts, steps, sleeps, signals and children by start time, and then the steps of its workflow. */
export function listItems({ task, journal, family, workflow }: Run, now: number): readonly RunItem[] {
  // A workflow's sleeps and signal waits are shown as its steps.
  const steps = workflow === undefined ? (journal?.steps ?? []) : [];
  const timed = listEvents(task, { steps, signals: journal?.signals ?? [] }, now).map((event) => ({
    at: event.from,
    item: toEventItem(event),
  }));
  if (family !== undefined && workflow === undefined) {
    if (family.counts.tasks > CHILDREN_PER_PAGE) timed.push({ at: family.dueAt ?? 0, item: toGroupItem(family) });
    else timed.push(...family.children.map((child) => ({ at: child.dueAt, item: toChildItem(child, now) })));
  }
  return [
    ...timed.sort((a, b) => a.at - b.at).map(({ item }) => item),
    ...(workflow?.steps ?? []).map((step) => toStepItem(step, task.status?.finishedAt)),
  ];
}

function toEventItem(event: RunEvent): RunItem {
  const { key, kind, name, status, tries = [] } = event;
  const isStep = kind !== 'wait' && kind !== 'attempt';
  const isWait = kind !== 'attempt' && (kind !== 'step' || event.limitKeys !== undefined);
  const failedTries = tries.filter(({ failure }) => failure !== undefined).length;
  const isUndone = event.word === 'undone';
  return { kind: 'event', event, key, name, status, period: event, isStep, isWait, isUndone, failedTries };
}

export function toChildItem(child: Child, now: number): RunItem & { readonly kind: 'child' } {
  const status = statusOf(child, now);
  return {
    kind: 'child',
    child,
    key: `child ${child.taskId}`,
    name: child.spec?.childKey ?? taskName(child),
    status,
    period: status === 'delayed' ? undefined : { from: child.dueAt, to: child.finishedAt },
    isStep: true,
    isWait: child.state === 'waiting',
    failedTries: 0,
  };
}

function toGroupItem(family: TaskChildren): RunItem {
  const { counts, dueAt = 0, finishedAt } = family;
  const { waiting, running, failed, lost, expired, succeeded } = counts.states;
  const isFinished = waiting + running === 0;
  const outcome = failed + lost + expired > 0 ? 'failed' : succeeded === counts.tasks ? 'succeeded' : 'cancelled';
  return {
    kind: 'children',
    family,
    key: 'children',
    name: 'child tasks',
    status: isFinished ? outcome : running > 0 ? 'running' : 'waiting',
    period: { from: dueAt, to: isFinished ? finishedAt : undefined },
    isStep: false,
    isWait: !isFinished && running === 0,
    failedTries: 0,
  };
}

function toStepItem(step: WorkflowStep, taskFinishedAt: number | undefined): RunItem {
  const { name, state, startedAt, finishedAt = taskFinishedAt, attempts = 1 } = step;
  const isOver = state !== 'running' && state !== 'waiting';
  return {
    kind: 'workflow step',
    step,
    key: `step ${name}`,
    name,
    status: stepStatus(step),
    period: startedAt === undefined ? undefined : { from: startedAt, to: isOver ? finishedAt : undefined },
    isStep: true,
    isWait: isWaitStep(step),
    isUndone: step.undone === true,
    failedTries: Math.max(0, attempts - 1),
  };
}

/** Returns when the rows ran. The attempt of a durable task spans its suspensions, and a child may be waiting itself. */
export function findActivity({ journal, task }: Run, items: readonly RunItem[]): Activity {
  const isDurable = userSteps(journal).length > 0 || (task.status ?? task.retry)?.resumptions !== undefined;
  const isSuspended = task.retry?.suspended !== undefined;
  const listWork = (item: RunItem): readonly Period[] => {
    if (item.isWait || item.period === undefined || item.kind === 'child') return [];
    if (item.kind !== 'event') return [item.period];
    if (item.event.kind === 'attempt') return isDurable || isSuspended ? [] : [item.period];
    return listTryPeriods(item.event) ?? [item.period];
  };
  const marks = items.flatMap(({ period }) => (period === undefined ? [] : [period.from, period.to ?? period.from]));
  // A step has no entry during its first try.
  const isWaiting = items.some(({ isWait, period }) => isWait && period !== undefined && period.to === undefined);
  const unrecorded: readonly Period[] =
    task.assignment === undefined || isWaiting ? [] : [{ from: Math.max(task.assignment.since, ...marks) }];
  const work = [...items.flatMap(listWork), ...unrecorded];
  return { work: work.map(({ from, to = Number.POSITIVE_INFINITY }) => ({ from, to })), marks };
}

/** Finds the step or child whose failure is the task's error. A handler may have caught the failures of others. */
export function findFailingItem({ task, workflow }: Run, items: readonly RunItem[]): RunItem | undefined {
  const message = (task.status?.error ?? task.retry?.lastError)?.message;
  if (message === undefined) return undefined;
  const failed = items.filter(({ isStep, status }) => isStep && (status === 'failed' || status === 'lost'));
  const isNamed = (item: RunItem) =>
    message.includes(item.kind === 'child' ? item.child.taskId : JSON.stringify(item.name));
  const isQuoted = (item: RunItem) => {
    const own = item.kind === 'event' ? item.event.error : item.kind === 'child' ? item.child.error : undefined;
    return own !== undefined && own.message !== '' && !hasEncryptedPart(own.message) && message.includes(own.message);
  };
  return failed.find(isNamed) ?? failed.findLast(isQuoted) ?? (workflow && failed[0]);
}
