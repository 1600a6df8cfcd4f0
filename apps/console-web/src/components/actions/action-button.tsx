import type { RequestError } from '../../data/api.ts';
import type { Change } from '../../data/changes.ts';
import { GuardedButton, type GuardedButtonProps } from '../buttons/guarded-button.tsx';
import { useAction } from './use-action.ts';

interface Props<T> extends Omit<GuardedButtonProps, 'onClick'> {
  readonly change: () => Change<T>;
  readonly onDone?: (response: T) => void;
  /** Returns true if it has dealt with the error. */
  readonly onRefused?: (error: RequestError) => boolean;
}

/** A button that makes a change without confirmation, and reports the outcome in the page's notice. */
export function ActionButton<T>({ change, onDone, onRefused, ...button }: Props<T>) {
  const { isBusy, run } = useAction('button');

  return (
    <GuardedButton
      {...button}
      isBusy={isBusy}
      data-acts="immediately"
      onClick={() => void run(change, { onDone, onRefused })}
    />
  );
}
