import type { Change, Setting } from '../../data/changes.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';

interface Props {
  /** For example `queue images`. */
  readonly what: string;
  /** Label of the input field. */
  readonly label: string;
  readonly now: number | undefined;
  readonly change: (limit: Setting) => Change;
  readonly onClose: () => void;
}

/** Sets or removes a concurrency limit. */
export function LimitDialog({ what, label, now, change, onClose }: Props) {
  return (
    <ActionDialog
      title={`Concurrency limit for ${what}`}
      verb="Save"
      change={({ text }) => change(text('limit') !== '' && Number(text('limit')))}
      onClose={onClose}
    >
      <label class="field">
        {label}
        <input name="limit" type="number" min={0} max={1_000_000} defaultValue={now?.toString()} />
      </label>
    </ActionDialog>
  );
}
