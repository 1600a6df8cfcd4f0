import { Button } from '../controls.tsx';
import { Dialog, useClose } from '../dialogs/dialog.tsx';
import { ActionForm, type ActionFormProps } from './action-form.tsx';

interface Props<T> extends ActionFormProps<T> {
  readonly title: string;
  /** Label of the button that closes the dialog. Default: Cancel. */
  readonly dismiss?: string;
}

/** A dialog that confirms a change, and closes when it is made. */
export function ActionDialog<T>({ title, dismiss = 'Cancel', onDone, ...form }: Props<T>) {
  const close = useClose();
  const finish = (response: T) => {
    close();
    onDone?.(response);
  };
  return (
    <Dialog title={title}>
      <ActionForm {...form} onDone={finish} buttons={<Button onClick={close}>{dismiss}</Button>} />
    </Dialog>
  );
}
