import type { RequestError } from '../../data/api.ts';
import type { Change } from '../../data/changes.ts';
import { GuardedButton, type GuardedButtonProps } from '../buttons/guarded-button.tsx';
import { describeFailure, notice, UnansweredError, useAction } from './use-action.ts';

interface Props<T> extends Omit<GuardedButtonProps, 'onClick'> {
  readonly change: () => Change<T>;
  readonly onDone?: (response: T) => void;
  /** Returns true if it has dealt with the error. */
  readonly onRefused?: (error: RequestError) => boolean;
}

/** A button that makes a change without confirmation, and reports the outcome in the page's notice. */
export function ActionButton<T>({ change, onDone, onRefused, ...button }: Props<T>) {
  const { isBusy, run } = useAction();
  const onError = (error: RequestError, sent: Change | undefined) => {
    if (onRefused?.(error)) return;
    const offer =
      sent && error instanceof UnansweredError ? ({ verb: 'Try again', change: () => sent } as const) : undefined;
    notice.set({ text: describeFailure(error, '"Try again"'), isError: true, offer });
  };
  return (
    <GuardedButton
      {...button}
      isBusy={isBusy}
      data-acts="immediately"
      onClick={() => void run(change, { onDone, onError })}
    />
  );
}
