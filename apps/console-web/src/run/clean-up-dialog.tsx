import { useState } from 'preact/hooks';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import type { CleanUps } from '../data/clean-ups.ts';

const NAMED_MAX = 10;

interface WarningProps {
  readonly taskId: string;
  readonly cleanUps: CleanUps;
}

interface Props extends WarningProps {
  readonly onSubmit: (body: { readonly fresh: boolean }) => Promise<void>;
  readonly onClose: () => void;
}

/** Asks whether a task whose clean-up has run starts over or resumes. */
export function CleanUpDialog({ taskId, cleanUps, onSubmit, onClose }: Props) {
  const [fresh, setFresh] = useState(true);
  return (
    <FormDialog
      title="Retry after a clean-up?"
      verb={fresh ? 'Retry from start' : 'Resume'}
      command={`reeve tasks retry ${taskId}${fresh ? ' --fresh' : ''}`}
      onSubmit={() => onSubmit({ fresh })}
      onClose={onClose}
    >
      <CleanUpWarning taskId={taskId} cleanUps={cleanUps} />
      <label class="choice">
        <input type="radio" name="how" checked={fresh} onChange={() => setFresh(true)} />
        Retry from start: every step runs again, including those that succeeded.
      </label>
      <label class="choice">
        <input type="radio" name="how" checked={!fresh} onChange={() => setFresh(false)} />
        Resume: the steps that succeeded keep their results.
      </label>
    </FormDialog>
  );
}

export function CleanUpWarning({ taskId, cleanUps }: WarningProps) {
  return (
    <>
      <p>These clean-up steps have run, and may have reversed steps that succeeded:</p>
      <ul class="plain-list">
        {cleanUps.slice(0, NAMED_MAX).map((one) => (
          <li key={`${one.taskId} ${one.step}`}>
            <strong>{one.step}</strong> {one.taskId !== taskId && <a href={`/tasks/${one.taskId}`}>in a child task</a>}
          </li>
        ))}
        {cleanUps.length > NAMED_MAX && <li>and more</li>}
      </ul>
    </>
  );
}
