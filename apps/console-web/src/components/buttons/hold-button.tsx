import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Queues } from '../../data/session.ts';
import { FormDialog } from '../dialogs/form-dialog.tsx';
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
  readonly onResume: () => Promise<void>;
}

/** Pauses or drains a resource, or resumes it. */
export function HoldButton({ verb, what, isHeld, queues, letter, onConfirm, onResume }: ButtonProps) {
  const [errorText, setErrorText] = useState('');
  const resume = () => {
    setErrorText('');
    onResume().catch((error: unknown) => setErrorText((error as Error).message));
  };
  if (!isHeld) {
    return (
      <GuardedButton queues={queues} label={`${verb} ${what}`} data-key={letter} onClick={onConfirm}>
        {verb}…
      </GuardedButton>
    );
  }
  return (
    <>
      <GuardedButton
        queues={queues}
        look="primary"
        label={`Resume ${what}`}
        data-key={letter}
        data-acts="immediately"
        onClick={resume}
      >
        Resume
      </GuardedButton>
      {errorText && <span class="error-text">{errorText}</span>}
    </>
  );
}

interface DialogProps extends Holdable {
  readonly command: string;
  readonly onHold: (hold: { readonly reason?: string }) => Promise<void>;
  readonly onClose: () => void;
  /** Explains the effect. */
  readonly children: ComponentChildren;
}

/** Confirms a pause or drain, with an optional reason. */
export function HoldDialog({ verb, what, command, onHold, onClose, children }: DialogProps) {
  const hold = async (form: FormData) => {
    const reason = String(form.get('reason')).trim();
    await onHold(reason === '' ? {} : { reason });
    onClose();
  };
  return (
    <FormDialog title={`${verb} ${what}?`} verb={verb} command={command} onSubmit={hold} onClose={onClose}>
      {children}
      <label class="field">
        Reason (optional)
        <input name="reason" maxLength={500} autocomplete="off" />
      </label>
    </FormDialog>
  );
}
