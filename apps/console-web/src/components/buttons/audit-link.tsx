import { mayOpen } from '../../data/session.ts';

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
