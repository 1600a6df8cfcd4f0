import type { ComponentChildren } from 'preact';
import type { Change, Hold } from '../../data/changes.ts';
import type { Queues } from '../../data/session.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { Field } from '../controls.tsx';
import { DialogButton } from './guarded-button.tsx';

interface Props {
  readonly verb: 'Pause' | 'Drain';
  /** For example `queue images`. */
  readonly what: string;
  readonly isHeld: boolean;
  /** The queues that the action affects. Default: all. */
  readonly queues?: Queues;
  readonly change: (hold: Hold) => Change;
  /** Explains the effect in the confirmation. */
  readonly children: ComponentChildren;
}

/** Pauses or drains a resource after a confirmation with an optional reason, or resumes it. */
export function HoldButton({ verb, what, isHeld, queues, change, children }: Props) {
  const button = { queues, 'data-key': verb === 'Pause' ? 'p' : 'd' };
  if (isHeld) {
    return (
      <ActionButton {...button} look="primary" label={`Resume ${what}`} change={() => change(false)}>
        Resume
      </ActionButton>
    );
  }
  const dialog = (
    <ActionDialog
      title={`${verb} ${what}?`}
      verb={verb}
      change={({ optional }) => change({ reason: optional('reason') })}
    >
      {children}
      <Field label="Reason (optional)" name="reason" maxLength={500} />
    </ActionDialog>
  );
  return (
    <DialogButton {...button} label={`${verb} ${what}`} dialog={dialog}>
      {verb}…
    </DialogButton>
  );
}
