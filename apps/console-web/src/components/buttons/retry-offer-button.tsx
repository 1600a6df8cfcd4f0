import type { Filter } from '../../data/address.ts';
import type { RetryOffer } from '../../data/use-retry-offer.ts';
import { ChangeDialog } from '../dialogs/change-dialog.tsx';
import { numberText } from '../text/format.ts';
import { Count } from '../text/text.tsx';
import { DialogButton } from './guarded-button.tsx';

interface Props {
  readonly filter: Filter;
  readonly offer: RetryOffer;
  /** Names the failures in the accessible name. */
  readonly subject: string;
}

/** Offers to retry the failed tasks of one cause. It is absent if a retry would neither take nor ask about any. */
export function RetryOfferButton({ filter, offer: { offered, skipped }, subject }: Props) {
  const dialog = <ChangeDialog do="retry" filter={filter} />;
  if (offered > 0) {
    const label = `Retry ${numberText(offered)}: ${subject}`;
    return (
      <DialogButton queues="any" look="primary" data-key="r" label={label} dialog={dialog}>
        Retry <Count of={offered} />…
      </DialogButton>
    );
  }
  if (skipped === 0) return null;
  return (
    <DialogButton queues="any" label={`Review retry: ${subject}`} dialog={dialog}>
      Review retry…
    </DialogButton>
  );
}
