import type { ComponentChildren, VNode } from 'preact';
import { Fragment } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { address } from '../../data/address.ts';
import { Store, useStore } from '../../data/store.ts';

/** The open dialog. It lives outside the page, so it keeps the data that it was opened with, and outlasts its row. */
const opened = new Store<{ readonly key: number; readonly dialog: VNode } | undefined>(undefined);
let openings = 0;

export function openDialog(dialog: VNode): void {
  openings += 1;
  opened.set({ key: openings, dialog });
}

/** Renders the open dialog, and closes it when the user leaves the page or this component is removed. */
export function OpenDialog() {
  const current = useStore(opened);
  useLayoutEffect(() => {
    const close = () => opened.set(undefined);
    const unfollow = address.follow(close);
    return () => {
      unfollow();
      close();
    };
  }, []);
  return current === undefined ? null : <Fragment key={current.key}>{current.dialog}</Fragment>;
}

/** Returns the function that closes the caller's dialog. A late call leaves another dialog open. */
export function useClose(): () => void {
  const [own] = useState(opened.value);
  return () => opened.value === own && opened.set(undefined);
}

interface Props {
  readonly title: string;
  readonly children: ComponentChildren;
}

/** A modal dialog, for `openDialog`. The browser traps the focus and closes it on Escape. */
export function Dialog({ title, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const close = useClose();
  // Open before the next paint, so that the next keystroke goes to the dialog.
  useLayoutEffect(() => {
    const shown = dialog.current as HTMLDialogElement;
    shown.addEventListener('close', close);
    shown.showModal();
    return () => {
      shown.removeEventListener('close', close);
      // Closing restores the focus, so the next keystroke applies to the same row.
      shown.close();
    };
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title">
      <h2 id="dialog-title">{title}</h2>
      {children}
    </dialog>
  );
}

/** A dialog that only informs. */
export function InfoDialog({ title, children }: Props) {
  return (
    <Dialog title={title}>
      {children}
      <form method="dialog" class="actions">
        <button type="submit" class="primary">
          Close
        </button>
      </form>
    </Dialog>
  );
}
