import type { ChangePreview } from '@reeve/console/answers';
import { useEffect, useState } from 'preact/hooks';
import type { Filter } from './address.ts';
import { sendWrite } from './api.ts';
import { useStore } from './store.ts';
import { reloadCount } from './use-query.ts';

/** A dry run reads every task that it selects. For more, only the dialog of the retry asks. */
const TASKS_MAX = 500;

/** A page can have 200 causes, so their dry runs take turns. */
let queue = Promise.resolve();

/**
 * Counts the failed tasks that a rerun, a newer task or the retry of a parent has replaced. They stay failed, and only the
 * plan of a retry tells. Returns undefined until it has.
 *
 * @param filter must not change with each refresh of the page
 */
export function useReplaced(filter: Filter, tasks: number): number | undefined {
  const body = JSON.stringify({ do: 'retry', filter, dryRun: true });
  const [known, setKnown] = useState<{ readonly body: string; readonly replaced: number }>();
  const isAsked = tasks > 0 && tasks <= TASKS_MAX;
  const reloads = useStore(reloadCount);
  useEffect(() => {
    if (!isAsked) return;
    let isStale = false;
    queue = queue.then(async () => {
      if (isStale) return;
      const dryRun = { method: 'POST', path: '/tasks/change', body: JSON.parse(body) } as const;
      const replaced = await sendWrite<ChangePreview>(dryRun).then(
        ({ leftOut }) => leftOut.rerun + leftOut.superseded + leftOut.children,
        // The dialog repeats the request, and shows its error.
        () => 0,
      );
      setKnown({ body, replaced });
    });
    return () => {
      isStale = true;
    };
  }, [body, tasks, isAsked, reloads]);
  if (!isAsked) return 0;
  return known?.body === body ? Math.min(tasks, known.replaced) : undefined;
}
