import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { Checkbox, Field } from '../components/controls.tsx';
import { cancelTask } from '../data/changes.ts';

interface Props {
  readonly taskId: string;
  /** Whether the task may have clean-up steps. */
  readonly isDurable: boolean;
}

/** Cancels a task that has children or steps. */
export function CancelDialog({ taskId, isDurable }: Props) {
  return (
    <ActionDialog
      title="Cancel this task?"
      verb="Cancel task"
      dismiss="Keep task"
      change={({ text, optional }) =>
        cancelTask(taskId, { cascade: text('cascade') !== '', force: text('force') !== '', reason: optional('reason') })
      }
    >
      <Field label="Reason (optional)" name="reason" />
      <Checkbox name="cascade">Also cancel all descendants, except detached ones</Checkbox>
      {isDurable && <Checkbox name="force">Skip the clean-up steps</Checkbox>}
    </ActionDialog>
  );
}
