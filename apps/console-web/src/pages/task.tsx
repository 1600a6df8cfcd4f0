import type { TaskReport } from '@reeve/sdk';
import { describeCauses } from '@reeve/tasks/task-error';
import { useState } from 'preact/hooks';
import { durationText, workflowName } from '../components/format.ts';
import { GuardedButton } from '../components/guarded-button.tsx';
import { useLinkedTasks } from '../components/linked-tasks.tsx';
import { RerunDialog } from '../components/rerun-dialog.tsx';
import { type Column, Rows } from '../components/rows.tsx';
import { State } from '../components/status.tsx';
import { Tags } from '../components/tags.tsx';
import { TaskLog } from '../components/task-log.tsx';
import { Copyable, CopyButton, Empty, Loading, TextBlock, Time } from '../components/text.tsx';
import { TextWithTasks } from '../components/text-with-tasks.tsx';
import { WorkflowSteps } from '../components/workflow-steps.tsx';
import { tasksHref } from '../data/address.ts';
import { post } from '../data/api.ts';
import { useQuery } from '../data/use-query.ts';

/** One task: its status, payload, result, attempts and log. */
export function TaskPage({ taskId }: { readonly taskId: string }) {
  const { data: task, loadError, reload } = useQuery<TaskReport>(`/tasks/${encodeURIComponent(taskId)}`);
  if (task === undefined && loadError?.problem.status === 404) {
    return (
      <>
        <h1>Task not found</h1>
        <Empty title="The task was never submitted here, or its retention period has ended">
          <a class="button" href="/tasks">
            All tasks
          </a>
        </Empty>
      </>
    );
  }
  if (task === undefined) return loadError ? <p class="error-text">{loadError.message}</p> : <Loading />;
  return <Report task={task} reload={reload} />;
}

function Report({ task, reload }: { readonly task: TaskReport; readonly reload: () => void }) {
  const { spec, status, taskId, state, assignment, retry, progress } = task;
  const { work } = spec;
  const attempts = status?.attempts ?? assignment?.attempt ?? retry?.attempts ?? 0;
  const error = status?.error ?? retry?.lastError;
  const workflow = work.kind === 'handler' ? workflowName(work.handler) : undefined;
  return (
    <article class="task">
      <h1>
        {work.kind === 'handler' ? (workflow ?? work.handler) : `$ ${work.shell ?? work.argv.join(' ')}`}
        {workflow !== undefined && <span class="count"> workflow</span>}
      </h1>
      <p class="stand">
        <State
          task={{
            state,
            attempts: state === 'waiting' ? attempts : 0,
            ...(state === 'waiting' && { notBefore: earliestStart(task) }),
          }}
        />
        {task.reason && task.reason.code !== 'not_due' && (
          <span>
            <TextWithTasks text={task.reason.message} />
          </span>
        )}
        {task.reason?.code === 'not_due' && (
          <span>
            attempt {attempts + 1} starts at <Time at={earliestStart(task)} />
          </span>
        )}
        {assignment && (
          <span>
            attempt {assignment.attempt} on {assignment.workerId} since <Time at={assignment.since} />
          </span>
        )}
        {task.cancel && <span>cancellation requested</span>}
      </p>
      <Timeline task={task} />
      {progress && (
        <p class="progress">
          <progress value={progress.fraction} aria-label="Progress" /> {Math.round(progress.fraction * 100)} %{' '}
          {progress.note}
        </p>
      )}
      <Actions task={task} reload={reload} />
      {workflow !== undefined && <WorkflowSteps task={task} onRetry={reload} />}
      {error && <TaskError error={error} />}
      <Attempts task={task} />
      <div class="columns-2">
        <section aria-labelledby="payload">
          <h2 id="payload">{work.kind === 'handler' ? 'Payload' : 'Command'}</h2>
          {isHidden(task) ? (
            <Hidden />
          ) : (
            <Json
              name={work.kind === 'handler' ? 'payload' : 'command'}
              value={work.kind === 'handler' ? work.payload : { ...work, kind: undefined }}
            />
          )}
        </section>
        <section aria-labelledby="result">
          <h2 id="result">Result</h2>
          {isHidden(task) ? (
            <Hidden />
          ) : status?.result === undefined ? (
            <p class="detail">{status ? 'No result' : 'No result yet'}</p>
          ) : (
            <Json name="result" value={status.result} />
          )}
        </section>
      </div>
      {attempts > 0 && !isHidden(task) && <TaskLog taskId={taskId} attempts={attempts} />}
      <Facts task={task} />
      <p class="detail">
        <Copyable text={taskId} />
      </p>
    </article>
  );
}

function TaskError({ error }: { readonly error: NonNullable<NonNullable<TaskReport['status']>['error']> }) {
  const { code, message, errorCode, stack, stderr, stdout, stderrTruncated, stdoutTruncated } = error;
  const causes = describeCauses(error);
  return (
    <section aria-labelledby="error">
      <h2 id="error">Error</h2>
      <p class="message">
        <strong>{code}</strong> {message} {errorCode && <code>{errorCode}</code>}
      </p>
      {causes.length > 0 && <Text name="Causes" text={causes.join('\n')} isOpen />}
      {stack && <Text name="Stack trace" text={stack} />}
      {stderr && <Text name={`Standard error${stderrTruncated ? ' (truncated)' : ''}`} text={stderr} isOpen />}
      {stdout && <Text name={`Standard output${stdoutTruncated ? ' (truncated)' : ''}`} text={stdout} />}
    </section>
  );
}

/** Shows when the task was submitted, how long it waited and when it finished. */
function Timeline({ task: { spec, status, attempts, assignment, retried } }: { readonly task: TaskReport }) {
  const first = attempts.find(({ attempt }) => attempt === 1)?.startedAt;
  const startedAt = first ?? (assignment?.attempt === 1 ? assignment.since : undefined);
  const dueAt = Math.max(spec.submittedAt, spec.notBefore, retried?.at ?? 0);
  return (
    <p class="detail">
      Submitted <Time at={spec.submittedAt} />
      {startedAt !== undefined && ` · waited ${durationText(Math.max(0, startedAt - dueAt))} for a worker`}
      {status && (
        <>
          {' · finished '}
          <Time at={status.finishedAt} />
        </>
      )}
    </p>
  );
}

const CONFIRMATIONS = {
  retry: 'Retry submitted.',
  cancel: 'Cancellation requested.',
  start: 'The task will start as soon as a worker is free.',
};

/** Returns the earliest start time of a waiting task. */
function earliestStart({ spec, retry }: TaskReport): number {
  return Math.max(spec.notBefore, retry?.notBefore ?? 0);
}

function Actions({ task, reload }: { readonly task: TaskReport; readonly reload: () => void }) {
  const [notice, setNotice] = useState('');
  const [isOpen, setOpen] = useState(false);
  const isFinished = task.status !== undefined;
  const { work } = task.spec;
  const isWorkflow = work.kind === 'handler' && workflowName(work.handler) !== undefined;
  const isDelayed = task.state === 'waiting' && earliestStart(task) > Date.now();
  const change = async (what: keyof typeof CONFIRMATIONS) => {
    try {
      await post(`/tasks/${task.taskId}/${what}`);
      setNotice(CONFIRMATIONS[what]);
    } catch (error) {
      setNotice((error as Error).message);
    }
    reload();
  };
  return (
    <div class="bar">
      {isFinished && !(isWorkflow && task.state === 'succeeded') && (
        <GuardedButton
          look={task.state === 'succeeded' ? 'secondary' : 'primary'}
          onClick={() => void change('retry')}
          data-key="r"
          data-acts="immediately"
        >
          Retry
        </GuardedButton>
      )}
      {isDelayed && (
        <GuardedButton look="primary" onClick={() => void change('start')} data-key="s" data-acts="immediately">
          Run now
        </GuardedButton>
      )}
      {!isFinished && (
        <GuardedButton onClick={() => void change('cancel')} data-key="c" data-acts="immediately">
          Cancel task
        </GuardedButton>
      )}
      <GuardedButton needs="submit" onClick={() => setOpen(true)}>
        Edit and rerun…
      </GuardedButton>
      <span role="status">{notice}</span>
      {isOpen && <RerunDialog task={task} onClose={() => setOpen(false)} />}
    </div>
  );
}

const ATTEMPT_COLUMNS: readonly Column<TaskReport['attempts'][number]>[] = [
  { head: '#', is: 'name', cell: ({ attempt }) => attempt },
  { head: 'Finished', cell: ({ endedAt }) => <Time at={endedAt} /> },
  {
    head: 'Duration',
    is: 'number',
    cell: ({ startedAt, endedAt }) => (startedAt === undefined ? '–' : durationText(endedAt - startedAt)),
  },
  {
    head: 'Worker',
    cell: ({ workerId, host, release }) => (
      <>
        <a href={tasksHref({ worker: workerId })}>{workerId}</a> {host && <span class="detail">on {host}</span>}
        {release && (
          <>
            {' '}
            <a href={tasksHref({ release })}>release {release}</a>
          </>
        )}
      </>
    ),
  },
  {
    head: 'Outcome',
    cell: ({ code, message }) => (
      <>
        {code === 'succeeded' ? '✓ succeeded' : `✕ ${code}`} {message && <span class="subtext">{message}</span>}
      </>
    ),
  },
];

function Attempts({ task: { attempts, spec } }: { readonly task: TaskReport }) {
  if (attempts.length === 0) return null;
  return (
    <section aria-labelledby="attempts">
      <h2 id="attempts">
        Attempts <span class="count">{spec.retry.attemptsMax > 1 && `max ${spec.retry.attemptsMax}`}</span>
      </h2>
      <Rows
        columns={ATTEMPT_COLUMNS}
        rows={attempts.toReversed()}
        keyOf={({ attempt, endedAt }) => `${attempt} ${endedAt}`}
      />
    </section>
  );
}

function Facts({ task: { taskId, spec, status, retried } }: { readonly task: TaskReport }) {
  const children = useLinkedTasks({ parent: taskId });
  const reruns = useLinkedTasks({ retryOf: taskId });
  const { queue, priority, timeoutMs, repeat, keys, on, memoryMb, tags, schedule, by, unique, trace } = spec;
  const facts = [
    [
      'Queue',
      <a key="q" href={tasksHref({ queue })}>
        {queue}
      </a>,
    ],
    ['Tags', tags && <Tags key="g" tags={tags} />],
    ['Priority', priority === 0 ? undefined : priority],
    ['Timeout', timeoutMs === 0 ? undefined : durationText(timeoutMs)],
    ['Delivery', repeat === 'once' ? 'At most once' : undefined],
    ['Concurrency keys', keys && <Keys key="k" keys={keys} />],
    ['Deduplication key', unique?.key],
    [
      'Required labels',
      on &&
        Object.entries(on)
          .map(([name, value]) => `${name}=${value}`)
          .join(', '),
    ],
    ['Memory', memoryMb && `${memoryMb} MiB`],
    [
      'Schedule',
      schedule && (
        <a key="s" href={tasksHref({ schedule: schedule.name })}>
          {schedule.name}
        </a>
      ),
    ],
    ['Submitted by', by],
    ['Trace', trace?.traceparent.split('-')[1]],
    ['Parent', spec.parent && <TaskLink key="p" taskId={spec.parent} />],
    ['Children', children],
    ['Rerun of', spec.retryOf && <TaskLink key="o" taskId={spec.retryOf} />],
    ['Reruns', reruns],
    ['Retried at', retried && <Time key="r" at={retried.at} />],
    ['Retried by', retried?.by],
    ['Cancelled by', status?.cancellation?.by],
    ['Cancellation reason', status?.cancellation?.reason],
  ] as const;
  return (
    <dl class="facts">
      {facts
        .filter(([, value]) => value !== undefined)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

/** Each concurrency key links to the unfinished tasks that share it. */
function Keys({ keys }: { readonly keys: readonly string[] }) {
  return (
    <ul class="tags">
      {keys.map((key) => (
        <li key={key}>
          <a class="tag" href={tasksHref({ state: ['waiting', 'running'], key })}>
            {key}
          </a>
        </li>
      ))}
    </ul>
  );
}

function TaskLink({ taskId }: { readonly taskId: string }) {
  return <a href={`/tasks/${taskId}`}>task {taskId}</a>;
}

/** Whether the viewer's rights hide the payload and result. */
function isHidden(task: TaskReport): boolean {
  return 'omitted' in task;
}

function Hidden() {
  return <p class="detail">Hidden: requires the "payloads" right</p>;
}

/** Renders untrusted JSON as text, never as HTML. */
function Json({ name, value }: { readonly name: string; readonly value: unknown }) {
  const text = JSON.stringify(value, null, 2);
  return (
    <>
      <TextBlock text={text} />
      <CopyButton text={text} what={name} />
    </>
  );
}

function Text({
  name,
  text,
  isOpen = false,
}: {
  readonly name: string;
  readonly text: string;
  readonly isOpen?: boolean;
}) {
  return (
    <details open={isOpen}>
      <summary>{name}</summary>
      <TextBlock text={text} />
    </details>
  );
}
