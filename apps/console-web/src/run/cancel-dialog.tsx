import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { cancelTask } from '../data/changes.ts';

interface Props {
  readonly taskId: string;
  /** Whether the task may have clean-up steps. */
  readonly isDurable: boolean;
  readonly onClose: () => void;
}

/** Cancels a task that has children or steps. */
export function CancelDialog({ taskId, isDurable, onClose }: Props) {
  return (
    <ActionDialog
      title="Cancel this task?"
      verb="Cancel task"
      dismiss="Keep task"
      change={({ text, optional }) =>
        cancelTask(taskId, { cascade: text('cascade') !== '', force: text('force') !== '', reason: optional('reason') })
      }
      onClose={onClose}
    >
      <label class="field">
        Reason (optional)
        <input name="reason" autocomplete="off" />
      </label>
      <label class="choice">
        <input type="checkbox" name="cascade" />
        Also cancel all descendants, except detached ones
      </label>
      {isDurable && (
        <label class="choice">
          <input type="checkbox" name="force" />
          Skip the clean-up steps
        </label>
      )}
    </ActionDialog>
  );
}
