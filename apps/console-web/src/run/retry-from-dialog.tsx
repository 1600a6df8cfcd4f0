import type { JournalEntry } from '@reeve/sdk';
import { useEffect, useState } from 'preact/hooks';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { shellWord } from '../components/dialogs/shell-word.ts';
import { type CleanUps, needsConfirmation, readCleanUps } from '../data/clean-ups.ts';
import { CleanUpWarning } from './clean-up-dialog.tsx';

interface Props {
  readonly taskId: string;
  readonly steps: readonly Pick<JournalEntry, 'name' | 'release'>[];
  readonly onSubmit: (body: { readonly from: string }) => Promise<void>;
  readonly onClose: () => void;
}

/** Retries a finished durable task from one of its steps. */
export function RetryFromDialog({ taskId, steps, onSubmit, onClose }: Props) {
  const [from, setFrom] = useState(steps.at(-1)?.name ?? '');
  const [cleanUps, setCleanUps] = useState<CleanUps | Error>();
  useEffect(() => void readCleanUps(taskId).then(setCleanUps, setCleanUps), [taskId]);
  const found = cleanUps instanceof Error ? undefined : cleanUps;
  return (
    <FormDialog
      title="Retry from a step?"
      verb="Retry"
      command={`reeve tasks retry ${taskId} --from ${shellWord(from)}`}
      isReady={found !== undefined}
      onSubmit={() => onSubmit({ from })}
      onClose={onClose}
    >
      <label class="choice">
        Step
        <select value={from} onChange={({ currentTarget }) => setFrom(currentTarget.value)}>
          {steps.map(({ name, release }) => (
            <option key={name} value={name}>
              {release === undefined ? name : `${name} (release ${release})`}
            </option>
          ))}
        </select>
      </label>
      <p>
        This step and all later steps, waits and children run again, with new idempotency keys. Earlier steps keep their
        results.
      </p>
      {cleanUps instanceof Error && <p class="error-text">{cleanUps.message}</p>}
      {found !== undefined && needsConfirmation(found) && <CleanUpWarning taskId={taskId} cleanUps={found} />}
    </FormDialog>
  );
}
