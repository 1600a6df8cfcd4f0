import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

interface Props {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A modal dialog. The browser traps the focus and closes it on Escape. */
export function Dialog({ title, onClose, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  const close = useRef(onClose);
  close.current = onClose;
  // Open before the next paint, so that the next keystroke goes to the dialog.
  useLayoutEffect(() => {
    const { current: shown } = dialog;
    if (shown === null) return;
    const closed = () => close.current();
    shown.addEventListener('close', closed);
    shown.showModal();
    return () => {
      shown.removeEventListener('close', closed);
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

/** The only button of an informational dialog. */
export function Close() {
  return (
    <form method="dialog" class="actions">
      <button type="submit" class="primary">
        Close
      </button>
    </form>
  );
}
