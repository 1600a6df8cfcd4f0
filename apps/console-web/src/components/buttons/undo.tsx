import { useEffect, useState } from 'preact/hooks';
import { address } from '../../data/address.ts';
import { lastChange } from '../../data/queue-changes.ts';
import { useStore } from '../../data/store.ts';
import { GuardedButton } from './guarded-button.tsx';

// Leaving the page accepts the change.
address.follow(() => lastChange.set(undefined));

/** Confirms the last change and offers to undo it. */
export function Undo() {
  const change = useStore(lastChange);
  const [errorText, setErrorText] = useState('');
  useEffect(() => setErrorText(''), [change]);
  const undo = () =>
    change?.undo?.().then(
      () => lastChange.set(undefined),
      (error: unknown) => setErrorText((error as Error).message),
    );
  return (
    <div role="status" class={change && 'undo'}>
      {change && (
        <>
          {errorText || change.text}
          {change.undo && (
            <GuardedButton queues="any" onClick={() => void undo()} data-key="z" data-acts="immediately">
              Undo
            </GuardedButton>
          )}
          <button type="button" class="quiet" onClick={() => lastChange.set(undefined)}>
            Close
          </button>
        </>
      )}
    </div>
  );
}
