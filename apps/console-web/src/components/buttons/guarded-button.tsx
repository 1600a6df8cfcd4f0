import type { ComponentChildren, VNode } from 'preact';
import { liveState, overview } from '../../data/live.ts';
import { may, type Queues, type Right } from '../../data/session.ts';
import { useStore } from '../../data/store.ts';
import { openDialog } from '../dialogs/dialog.tsx';

export interface GuardedButtonProps {
  readonly children: ComponentChildren;
  readonly onClick: () => void;
  /** Required right. Default: `operate`. */
  readonly needs?: Right;
  /** The queues that the action affects. Default: `all`. */
  readonly queues?: Queues | undefined;
  readonly look?: 'primary' | 'secondary' | 'quiet';
  /** Accessible name, where the visible text lacks context. */
  readonly label?: string;
  readonly isBusy?: boolean;
  readonly 'data-key'?: string | undefined;
  /** Marks an action without confirmation. Its shortcut only focuses the button, to guard against stray keys. */
  readonly 'data-acts'?: 'immediately' | undefined;
}

/** A button for a write action. Without the right it is absent. While offline, it stays visible and explains why. */
export function GuardedButton(props: GuardedButtonProps) {
  const { children, onClick, look = 'secondary', needs = 'operate', queues, label, isBusy = false, ...rest } = props;
  const [how, known] = [useStore(liveState), useStore(overview)];
  if (!may(needs, queues)) return null;
  const disabledReason = how.is === 'away' || known?.away !== undefined ? 'Offline. Reconnecting…' : undefined;
  return (
    <button
      type="button"
      class={look}
      data-guarded
      aria-disabled={isBusy || disabledReason !== undefined}
      title={disabledReason}
      aria-label={label && (disabledReason === undefined ? label : `${label}. ${disabledReason}`)}
      onClick={() => disabledReason === undefined && onClick()}
      {...rest}
    >
      {children}
    </button>
  );
}

/** A button that opens the dialog of a write action. */
export function DialogButton({ dialog, ...button }: Omit<GuardedButtonProps, 'onClick'> & { readonly dialog: VNode }) {
  return <GuardedButton {...button} onClick={() => openDialog(dialog)} />;
}
