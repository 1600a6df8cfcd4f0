import type { WorkflowReport, WorkflowStep } from '@reeve/console/answers';
import { useEffect, useState } from 'preact/hooks';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { shellWord } from '../components/dialogs/shell-word.ts';
import { post } from '../data/api.ts';
import { type CleanUps, needsConfirmation, readCleanUps } from '../data/clean-ups.ts';
import { CleanUpWarning } from './clean-up-dialog.tsx';

interface Props {
  readonly workflow: WorkflowReport;
  /** The step to rerun. */
  readonly from: string;
  readonly onRetried: () => void;
  readonly onClose: () => void;
}

/** Retries a finished workflow from one step. */
export function RetryStepDialog({ workflow: { task, steps }, from, onRetried, onClose }: Props) {
  const [cleanUps, setCleanUps] = useState<CleanUps | Error>();
  const [fresh, setFresh] = useState(false);
  useEffect(() => void readCleanUps(task.taskId).then(setCleanUps, setCleanUps), [task.taskId]);
  const found = cleanUps instanceof Error ? undefined : cleanUps;
  const retry = async () => {
    await post(`/workflows/${task.taskId}/retry`, fresh ? { fresh } : { from });
    onClose();
    onRetried();
  };
  return (
    <FormDialog
      title={`Retry from step ${from}?`}
      verb="Retry"
      command={`reeve workflows retry ${task.taskId} ${fresh ? '--fresh' : `--from ${shellWord(from)}`}`}
      isReady={found !== undefined}
      onSubmit={retry}
      onClose={onClose}
    >
      <p>{describeRetry(from, steps)}</p>
      <p>A signal step that runs again loses its earlier signal, and waits for a new one.</p>
      {cleanUps instanceof Error && <p class="error-text">{cleanUps.message}</p>}
      {found !== undefined && needsConfirmation(found) && (
        <>
          <CleanUpWarning taskId={task.taskId} cleanUps={found} />
          <label class="choice">
            <input type="checkbox" checked={fresh} onChange={() => setFresh(!fresh)} />
            Retry from start instead: every step runs again.
          </label>
        </>
      )}
    </FormDialog>
  );
}

/** Maximum number of step names listed in the dialog. */
const NAMED_MAX = 10;

/** Describes which steps a retry from this step reruns. */
function describeRetry(from: string, steps: readonly WorkflowStep[]): string {
  const again = new Set([from]);
  // Steps are sorted topologically, so one pass finds all dependents.
  for (const { name, after, undoes } of steps) if (!undoes && after.some((one) => again.has(one))) again.add(name);
  again.delete(from);
  const named = [...again].slice(0, NAMED_MAX).join(', ');
  const more = again.size > NAMED_MAX ? ` and ${again.size - NAMED_MAX} more` : '';
  const them =
    again.size === 0 ? 'No other step depends on it' : `These dependent steps also run again: ${named}${more}`;
  const unless = steps.some(({ undone }) => undone) ? ', unless they were undone' : '';
  return `This step runs again, even if it succeeded. ${them}. All other steps keep their results${unless}.`;
}
