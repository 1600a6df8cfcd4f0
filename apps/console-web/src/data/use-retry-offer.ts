import type { ChangePreview } from '@reeve/console/answers';
import { useEffect, useState } from 'preact/hooks';
import type { Filter } from './address.ts';
import { requestPlan } from './api.ts';
import { narrowToOperable } from './operable.ts';
import { useStore } from './store.ts';
import { reloadCount } from './use-query.ts';

/** A dry run reads every task that it selects. For more, only the dialog of the retry asks. */
const TASKS_MAX = 500;

/** A page can have 200 causes, so their dry runs take turns. */
let queue = Promise.resolve();

export interface RetryOffer {
  /** The tasks that a retry takes. */
  readonly offered: number;
  /** The tasks that a rerun, a newer task or the retry of a parent has replaced. They stay failed. */
  readonly replaced: number;
  /** The tasks that a retry leaves out for a reason that its dialog explains. */
  readonly skipped: number;
}

function toOffer({ tasks, leftOut }: ChangePreview): RetryOffer {
  const { rerun, superseded, children, once, refused, orphaned } = leftOut;
  return { offered: tasks, replaced: rerun + superseded + children, skipped: once + refused + orphaned };
}

/**
 * Counts what a retry of the failed tasks would do, by the same plan as its dialog. Offers nothing until the plan is known.
 *
 * @param filter must not change with each refresh of the page
 */
export function useRetryOffer(filter: Filter, tasks: number): RetryOffer {
  const body = JSON.stringify({ do: 'retry', filter: narrowToOperable(filter) });
  const [known, setKnown] = useState<{ readonly body: string; readonly offer: RetryOffer | undefined }>();
  const isAsked = tasks > 0 && tasks <= TASKS_MAX;
  const reloads = useStore(reloadCount);
  useEffect(() => {
    if (!isAsked) return;
    let isStale = false;
    queue = queue.then(async () => {
      if (isStale) return;
      const retry = { method: 'POST', path: '/tasks/change', body: JSON.parse(body) } as const;
      const offer = await requestPlan<ChangePreview>(retry).then(
        toOffer,
        // The dialog repeats the request, and shows its error.
        () => undefined,
      );
      setKnown({ body, offer });
    });
    return () => {
      isStale = true;
    };
  }, [body, tasks, isAsked, reloads]);
  const unplanned = { offered: tasks, replaced: 0, skipped: 0 };
  if (!isAsked) return unplanned;
  return known?.body === body ? (known.offer ?? unplanned) : { ...unplanned, offered: 0 };
}
