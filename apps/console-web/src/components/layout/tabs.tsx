import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Count } from '../text/text.tsx';

export interface Tab {
  readonly href: string;
  readonly label: ComponentChildren;
  readonly isCurrent: boolean;
  readonly count?: number | undefined;
  /** Whether `count` is only a lower bound. */
  readonly isPartial?: boolean | undefined;
}

/** Links between views of one page. Each view has its own URL, so these are links and not ARIA tabs. */
export function Tabs({ label, tabs }: { readonly label: string; readonly tabs: readonly Tab[] }) {
  const row = useRef<HTMLElement>(null);
  // On a phone the row scrolls, so bring the current tab into view, and again when the counts have widened it.
  useEffect(() => {
    const current = row.current?.querySelector<HTMLElement>('[aria-current]');
    if (current)
      row.current?.scrollTo({ left: current.offsetLeft - (row.current.clientWidth - current.offsetWidth) / 2 });
  }, [tabs.findIndex(({ isCurrent }) => isCurrent), tabs[0]?.count === undefined]);
  return (
    <nav ref={row} class="tabs" aria-label={label}>
      {tabs.map(({ href, label: text, isCurrent, count, isPartial }) => (
        <a key={href} href={href} aria-current={isCurrent ? 'true' : undefined}>
          {text}{' '}
          {count !== undefined && (
            <span class={count === 0 ? 'tab-count zero' : 'tab-count'}>
              <Count of={count} />
              {isPartial && '+'}
            </span>
          )}
        </a>
      ))}
    </nav>
  );
}
