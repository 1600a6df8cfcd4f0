import { Dialog } from '../dialogs/dialog.tsx';
import { ActionForm, type ActionFormProps } from './action-form.tsx';

interface Props<T> extends ActionFormProps<T> {
  readonly title: string;
  /** Label of the button that closes the dialog. Default: Cancel. */
  readonly dismiss?: string;
  /** Also called after the change, unless there is an `onDone`. */
  readonly onClose: () => void;
}

/** A dialog that confirms a change. */
export function ActionDialog<T>({ title, dismiss = 'Cancel', onClose, onDone = onClose, ...form }: Props<T>) {
  const close = (
    <button type="button" class="secondary" onClick={onClose}>
      {dismiss}
    </button>
  );
  return (
    <Dialog title={title} onClose={onClose}>
      <ActionForm {...form} onDone={onDone} buttons={close} />
    </Dialog>
  );
}
