import type { RetryFlags, TaskReport } from '@reeve/sdk';
import { ActionButton } from '../components/actions/action-button.tsx';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { DialogButton, GuardedButton } from '../components/buttons/guarded-button.tsx';
import { openDialog } from '../components/dialogs/dialog.tsx';
import { isWorkflow } from '../components/text/task-name.ts';
import { navigate } from '../data/address.ts';
import type { RequestError } from '../data/api.ts';
import { cancelTask, deleteTask, retryTask, startTask } from '../data/changes.ts';
import { may } from '../data/session.ts';
import { CancelDialog } from './cancel-dialog.tsx';
import { earliestStart, type Journal, userSteps } from './model/run-events.ts';
import { RerunDialog } from './rerun-dialog.tsx';
import { RetryDialog } from './retry-dialog.tsx';
import { SignalDialog } from './signal-dialog.tsx';

interface Props {
  readonly task: TaskReport;
  readonly journal: Journal | undefined;
  readonly hasChildren: boolean;
}

/** The actions that apply to a task in its current state. An action with options opens a dialog. */
export function RunActions({ task, journal, hasChildren }: Props) {
  const { taskId, state, status, spec, retry } = task;
  const queues = [spec.queue];
  const offerFlags = ({ problem: { code, reason } }: RequestError) => {
    if (code === 'task_not_resumable') openRetry({ fresh: true });
    const hasFlags = code === 'retry_refused' && reason !== 'not_root';
    if (hasFlags) openRetry({});
    return hasFlags;
  };
  const steps = userSteps(journal);
  const starts = isWorkflow(spec.work) ? [] : steps.filter(({ undoes }) => undoes === undefined);
  const openRetry = (flags: RetryFlags) => openDialog(<RetryDialog task={task} initial={flags} steps={starts} />);
  const { waits = [] } = task;
  const isDurable = steps.length > 0 || retry?.suspended !== undefined || isWorkflow(spec.work);
  const isDelayed = state === 'waiting' && retry?.suspended === undefined && earliestStart(task) > Date.now();
  const hasCancelOptions = isDurable || hasChildren;
  return (
    <>
      {status && !task.archived && !(isDurable && state === 'succeeded') && (
        <ActionButton
          queues={queues}
          look={state === 'succeeded' ? 'secondary' : 'primary'}
          data-key="r"
          change={() => retryTask({ taskId, finishedAt: status.finishedAt })}
          onDone={({ newTaskId }) => newTaskId && navigate(`/tasks/${newTaskId}`)}
          onRefused={offerFlags}
        >
          Retry
        </ActionButton>
      )}
      <RepeatButtons task={task} hasSteps={steps.length > 0} lastStep={starts.at(-1)?.name} onClick={openRetry} />
      {isDelayed && (
        <ActionButton queues={queues} look="primary" data-key="s" change={() => startTask(taskId)}>
          Run now
        </ActionButton>
      )}
      {!status &&
        (isWorkflow(spec.work) ? waits.length > 0 || hasSignalStep(spec.work as WorkflowCall) : isDurable) && (
          <DialogButton
            queues={queues}
            look={waits.length > 0 ? 'primary' : 'secondary'}
            needs="submit"
            dialog={<SignalDialog taskId={taskId} waits={waits} />}
          >
            Send signal…
          </DialogButton>
        )}
      {!status && hasCancelOptions && (
        <DialogButton queues={queues} data-key="c" dialog={<CancelDialog taskId={taskId} isDurable={isDurable} />}>
          Cancel task…
        </DialogButton>
      )}
      {!status && !hasCancelOptions && (
        <ActionButton queues={queues} data-key="c" change={() => cancelTask(taskId)}>
          Cancel task
        </ActionButton>
      )}
      {mayRerun(task) && (
        <DialogButton queues={queues} needs="submit" dialog={<RerunDialog task={task} />}>
          Edit and rerun…
        </DialogButton>
      )}
      {status && (
        <DialogButton queues={queues} dialog={<DeleteDialog taskId={taskId} />}>
          Delete…
        </DialogButton>
      )}
    </>
  );
}

function DeleteDialog({ taskId }: { readonly taskId: string }) {
  return (
    <ActionDialog
      title="Delete this task with its payload, result and log?"
      verb="Delete"
      change={() => deleteTask(taskId)}
      onDone={() => navigate('/tasks', 'replace')}
    />
  );
}

interface RepeatButtonsProps {
  readonly task: TaskReport;
  readonly hasSteps: boolean;
  readonly lastStep: string | undefined;
  readonly onClick: (flags: RetryFlags) => void;
}

/** The retries that repeat recorded work. A workflow has them in its timeline. */
function RepeatButtons({ task: { archived, status, spec }, hasSteps, lastStep, onClick }: RepeatButtonsProps) {
  const queues = [spec.queue];
  return (
    <>
      {(archived ?? (status && hasSteps && !isWorkflow(spec.work))) && (
        <GuardedButton queues={queues} onClick={() => onClick({ fresh: true })} data-key={archived && 'r'}>
          Retry from start…
        </GuardedButton>
      )}
      {status && !archived && lastStep !== undefined && (
        <GuardedButton queues={queues} onClick={() => onClick({ from: lastStep })}>
          Retry from step…
        </GuardedButton>
      )}
    </>
  );
}

/** A copy made without "payloads" would lack its payload. */
function mayRerun({ spec: { queue, work } }: TaskReport): boolean {
  return may('payloads', [queue]) && (work.kind === 'handler' || may('commands', [queue]));
}

interface WorkflowCall {
  readonly payload?: { readonly workflow?: { readonly steps?: object } } | null;
}

/** Whether a workflow's definition waits for a signal, at any depth. `false` if the viewer may not read it. */
function hasSignalStep({ payload }: WorkflowCall = {}): boolean {
  return Object.values(payload?.workflow?.steps ?? {}).some(
    (step?: { signal?: unknown; task?: WorkflowCall }) => step?.signal !== undefined || hasSignalStep(step?.task ?? {}),
  );
}
