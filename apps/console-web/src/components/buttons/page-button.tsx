import type { ComponentChildren } from 'preact';
import { mayOpen } from '../../data/session.ts';

interface Props {
  readonly href: string;
  /** Accessible name, where the visible text lacks context. */
  readonly label?: string;
  readonly children: ComponentChildren;
}

/** A link that looks like a button. Renders nothing unless the user may open the page. */
export function PageButton({ href, label, children }: Props) {
  if (!mayOpen(href)) return null;
  return (
    <a class="button" href={href} aria-label={label}>
      {children}
    </a>
  );
}

/** Links to the audit entries of an object or of a user, for those who may read them. */
export function AuditLink(filter: { readonly object: string } | { readonly by: string }) {
  const href = `/audit?${new URLSearchParams(filter)}`;
  if (!mayOpen(href)) return null;
  return (
    <a class="button quiet" href={href}>
      Audit entries
    </a>
  );
}
