import { useStore } from '../../data/store.ts';
import { ActionButton } from './action-button.tsx';
import { notice } from './use-action.ts';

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
          <button type="button" class="quiet" onClick={() => notice.set(undefined)}>
            Close
          </button>
        </>
      )}
    </div>
  );
}
