import type { TaskReport } from '@reeve/sdk';
import type { WakeConditions } from '@reeve/tasks/journal';
import { splitAttempts } from '@reeve/tasks/resumptions';
import type { ComponentChildren } from 'preact';
import { Facts } from '../components/panels/facts.tsx';
import { countText, durationText } from '../components/text/format.ts';
import { QueueLink, WorkerLink } from '../components/text/name-links.tsx';
import { StatusIcon } from '../components/text/status.tsx';
import { CopyButton, Since, Time } from '../components/text/text.tsx';
import { Explanation } from '../components/text/text-with-tasks.tsx';
import { useNow } from '../data/clock.ts';
import { type Status, toBadgeStatus } from '../data/task-status.ts';
import { earliestStart, runStart, toStatusFields } from './model/run-events.ts';
import { ErrorDetails } from './task-error.tsx';

/** The id, duration and main times of a task, followed by its current wait and its error. */
export function RunSummary({ task, errorSource }: Readonly<{ task: TaskReport; errorSource: ComponentChildren }>) {
  const { taskId, spec, status, assignment, retry } = task;
  const workerId = assignment?.workerId ?? status?.workerId;
  const from = runStart(task);
  const error = status?.error ?? retry?.lastError;
  const id = (
    <>
      <code>{taskId}</code>
      <CopyButton text={taskId} what="task id" />
    </>
  );
  return (
    <>
      <div class="card run-summary">
        <Facts
          of={[
            ['Task id', id],
            ['Duration', status ? durationText(Math.max(0, status.finishedAt - from)) : <Since key="d" at={from} />],
            ['Submitted', <Time key="s" at={spec.submittedAt} />],
            ['Finished', status && <Time key="f" at={status.finishedAt} />],
            ['Queue', <QueueLink key="q" name={spec.queue} />],
            ['Worker', workerId && <WorkerLink key="w" name={workerId} />],
            ['Storage', task.archived && 'Archived'],
          ]}
        />
      </div>
      <CurrentActivity task={task} />
      {error && (
        <Callout
          status={task.state === 'waiting' || task.state === 'running' ? 'failed' : task.state}
          title={errorTitle(task)}
        >
          {errorSource}
          <ErrorDetails error={error} />
        </Callout>
      )}
    </>
  );
}

function errorTitle({ state, retry }: TaskReport): string {
  if (state === 'cancelled') return 'Cancelled';
  if (state !== 'waiting' && state !== 'running') return 'Error';
  return retry?.lastError?.code === 'deferred' ? 'Deferred by its handler' : 'Error of the last attempt';
}

interface CalloutProps {
  readonly status: Status;
  readonly title: ComponentChildren;
  readonly children?: ComponentChildren;
}

function Callout({ status, title, children }: CalloutProps) {
  return (
    <section class="callout" data-status={status}>
      <h2>
        <StatusIcon is={status} /> {title}
      </h2>
      {children}
    </section>
  );
}

/** What an unfinished task is doing or waiting for. */
function CurrentActivity({ task }: { readonly task: TaskReport }) {
  const { assignment, progress, reason, retry, cancel } = task;
  const now = useNow({ isTicking: task.state === 'waiting' });
  const status = toBadgeStatus(toStatusFields(task), now);
  if (task.status !== undefined) return null;
  if (cancel !== undefined) return <Callout status="cancelled" title="Cancellation requested" />;
  const because = reason && (
    <p class="message">
      Reason: <Explanation text={reason.message} />
    </p>
  );
  if (assignment !== undefined) {
    return (
      <Callout
        status="running"
        title={
          <>
            Attempt {splitAttempts(task).attempts} has been running for <Since at={assignment.since} />
          </>
        }
      >
        {progress && (
          <p class="message">
            <progress value={progress.fraction} aria-label="Progress" /> {Math.round(progress.fraction * 100)} %{' '}
            {progress.note}
          </p>
        )}
        {because}
      </Callout>
    );
  }
  const startsAt = earliestStart(task);
  const isHeldUp = reason?.code === 'awaiting_blob' || reason?.code.startsWith('encryption_') === true;
  const isSuspended = (status === 'sleeping' || status === 'signal') && !isHeldUp;
  const isExplained = isSuspended ? retry?.suspended?.steps !== undefined : reason?.code !== 'not_due';
  const title = isSuspended ? (
    <Suspension of={retry?.suspended ?? {}} now={now} />
  ) : startsAt > now ? (
    <>
      Attempt {splitAttempts(task).attempts + 1} starts at <Deadline at={startsAt} now={now} />
    </>
  ) : (
    'Waiting to start'
  );
  return (
    <Callout status={status} title={title}>
      {isExplained && because}
    </Callout>
  );
}

function Suspension({ of, now }: { readonly of: WakeConditions; readonly now: number }) {
  const { until, signals = [], anyOf = [], allOf = [], steps = [] } = of;
  const awaited = [
    steps.length > 0 &&
      `the limits of ${steps.length > 1 ? countText(steps.length, 'step') : `step "${steps[0]?.step}"`}`,
    signals.length > 0 && `the signal ${signals.map((name) => `"${name}"`).join(' or ')}`,
    anyOf.length > 0 && `${anyOf.length > 1 ? 'any of ' : ''}${countText(anyOf.length, 'child task')}`,
    allOf.length > 0 && countText(allOf.length, 'child task'),
  ].filter((text) => text !== false);
  return (
    <>
      {awaited.length === 0 ? 'Sleeping' : `Waiting for ${awaited.join(' or ')}`}
      {until !== undefined && (
        <>
          {' '}
          until <Deadline at={until} now={now} />
        </>
      )}
    </>
  );
}

function Deadline({ at, now }: { readonly at: number; readonly now: number }) {
  return (
    <>
      <Time at={at} /> (in {durationText(Math.max(1, Math.ceil((at - now) / 1_000)) * 1_000)})
    </>
  );
}
