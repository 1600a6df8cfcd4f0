import { useEffect, useState } from 'preact/hooks';
import { Store } from './store.ts';

/** One timer for the whole page, so that everything that shows elapsed time is drawn in the same frame. */
const ticks = new Store(0);
setInterval(() => ticks.set(ticks.value + 1), 1_000);

/** Returns the current time, and re-renders the component every second while `isTicking` is set. */
export function useNow({ isTicking }: { readonly isTicking: boolean }): number {
  const [, rerender] = useState({});
  useEffect(() => (isTicking ? ticks.follow(() => rerender({})) : undefined), [isTicking]);
  return Date.now();
}
