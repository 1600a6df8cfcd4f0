import type { RetryFlags, TaskReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { ActionButton } from '../components/actions/action-button.tsx';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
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
  const [dialog, setDialog] = useState<'cancel' | 'signal' | 'rerun' | 'delete' | RetryFlags>();
  const { taskId, state, status, spec, retry } = task;
  const queues = [spec.queue];
  const close = () => setDialog(undefined);
  const offerFlags = ({ problem: { code, reason } }: RequestError) => {
    if (code === 'task_not_resumable') setDialog({ fresh: true });
    const hasFlags = code === 'retry_refused' && reason !== 'not_root';
    if (hasFlags) setDialog({});
    return hasFlags;
  };
  const steps = userSteps(journal);
  const starts = isWorkflow(spec.work) ? [] : steps.filter(({ undoes }) => undoes === undefined);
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
      <RepeatButtons task={task} hasSteps={steps.length > 0} lastStep={starts.at(-1)?.name} onClick={setDialog} />
      {isDelayed && (
        <ActionButton queues={queues} look="primary" data-key="s" change={() => startTask(taskId)}>
          Run now
        </ActionButton>
      )}
      {!status &&
        (isWorkflow(spec.work) ? waits.length > 0 || hasSignalStep(spec.work as WorkflowCall) : isDurable) && (
          <GuardedButton
            queues={queues}
            look={waits.length > 0 ? 'primary' : 'secondary'}
            needs="submit"
            onClick={() => setDialog('signal')}
          >
            Send signal…
          </GuardedButton>
        )}
      {!status && hasCancelOptions && (
        <GuardedButton queues={queues} data-key="c" onClick={() => setDialog('cancel')}>
          Cancel task…
        </GuardedButton>
      )}
      {!status && !hasCancelOptions && (
        <ActionButton queues={queues} data-key="c" change={() => cancelTask(taskId)}>
          Cancel task
        </ActionButton>
      )}
      {mayRerun(task) && (
        <GuardedButton queues={queues} needs="submit" onClick={() => setDialog('rerun')}>
          Edit and rerun…
        </GuardedButton>
      )}
      {status && (
        <GuardedButton queues={queues} onClick={() => setDialog('delete')}>
          Delete…
        </GuardedButton>
      )}
      {dialog === 'cancel' && <CancelDialog taskId={taskId} isDurable={isDurable} onClose={close} />}
      {typeof dialog === 'object' && <RetryDialog task={task} initial={dialog} steps={starts} onClose={close} />}
      {dialog === 'signal' && <SignalDialog taskId={taskId} waits={waits} onClose={close} />}
      {dialog === 'delete' && <DeleteDialog taskId={taskId} onClose={close} />}
      {dialog === 'rerun' && <RerunDialog task={task} onClose={close} />}
    </>
  );
}

function DeleteDialog({ taskId, onClose }: { readonly taskId: string; readonly onClose: () => void }) {
  return (
    <ActionDialog
      title="Delete this task with its payload, result and log?"
      verb="Delete"
      change={() => deleteTask(taskId)}
      onDone={() => navigate('/tasks', 'replace')}
      onClose={onClose}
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
        <GuardedButton queues={queues} onClick={() => onClick({ fresh: true })} {...(archived && { 'data-key': 'r' })}>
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
