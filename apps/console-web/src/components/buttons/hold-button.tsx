import type { ComponentChildren } from 'preact';
import type { Change } from '../../data/changes.ts';
import type { Queues } from '../../data/session.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { GuardedButton } from './guarded-button.tsx';

/** A resource that can be paused or drained. */
interface Holdable {
  readonly verb: 'Pause' | 'Drain';
  /** For example `queue images`. */
  readonly what: string;
}

interface ButtonProps extends Holdable {
  readonly isHeld: boolean;
  /** The queues that the action affects. Default: all. */
  readonly queues?: Queues;
  /** Keyboard shortcut. */
  readonly letter: string;
  /** Opens the confirmation dialog. */
  readonly onConfirm: () => void;
  readonly resume: () => Change;
}

/** Pauses or drains a resource, or resumes it. */
export function HoldButton({ verb, what, isHeld, queues, letter, onConfirm, resume }: ButtonProps) {
  if (!isHeld) {
    return (
      <GuardedButton queues={queues} label={`${verb} ${what}`} data-key={letter} onClick={onConfirm}>
        {verb}…
      </GuardedButton>
    );
  }
  return (
    <ActionButton queues={queues} look="primary" label={`Resume ${what}`} data-key={letter} change={resume}>
      Resume
    </ActionButton>
  );
}

interface DialogProps extends Holdable {
  readonly hold: (why: { readonly reason: string | undefined }) => Change;
  readonly onClose: () => void;
  /** Explains the effect. */
  readonly children: ComponentChildren;
}

/** Confirms a pause or drain, with an optional reason. */
export function HoldDialog({ verb, what, hold, onClose, children }: DialogProps) {
  return (
    <ActionDialog
      title={`${verb} ${what}?`}
      verb={verb}
      change={({ optional }) => hold({ reason: optional('reason') })}
      onClose={onClose}
    >
      {children}
      <label class="field">
        Reason (optional)
        <input name="reason" maxLength={500} autocomplete="off" />
      </label>
    </ActionDialog>
  );
}
