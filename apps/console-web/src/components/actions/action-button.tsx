import type { RequestError } from '../../data/api.ts';
import type { Change } from '../../data/changes.ts';
import { useStore } from '../../data/store.ts';
import { GuardedButton, type GuardedButtonProps } from '../buttons/guarded-button.tsx';
import { Button } from '../controls.tsx';
import { notice, useAction } from './use-action.ts';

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

/** Reports the outcome of the last change, and offers to undo it or to try it again. */
export function ChangeNotice() {
  const { text, isError, offer } = useStore(notice) ?? {};
  return (
    <div role="status" class={text && 'undo'}>
      {text && (
        <>
          <span class={isError && 'error-text'}>{text}</span>
          {offer && (
            <ActionButton queues="any" change={offer.change} data-key="z">
              {offer.verb}
            </ActionButton>
          )}
          <Button class="quiet" onClick={() => notice.set(undefined)}>
            Close
          </Button>
        </>
      )}
    </div>
  );
}
