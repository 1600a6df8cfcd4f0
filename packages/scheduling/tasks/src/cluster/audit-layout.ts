import { RootedPaths } from '../records/rooted-paths.ts';

/** Only operators may write to the first two, so the path of an entry proves how far it can be trusted. */
export const AUDIT_INBOXES = ['important', 'routine', 'claimed'] as const;

export type AuditInbox = (typeof AUDIT_INBOXES)[number];

/** The znodes of a namespace's audit log. */
export class AuditLayout extends RootedPaths {
  readonly folder = `${this.root}/audit-log`;
  /** Holds the `AuditIndex`. Its children are the pages. */
  readonly pages = `${this.folder}/pages`;
  /** Holds history's `AuditCursor`. */
  readonly archived = `${this.folder}/archived`;
  /** Holds a mark for each console that may have entries in memory. */
  readonly consoles = `${this.folder}/consoles`;

  /** Parents first. */
  get folders(): readonly string[] {
    return [this.folder, this.pages, this.archived, this.consoles, ...AUDIT_INBOXES.map(this.inbox)];
  }

  /** Holds the batches that the primary has not moved into the pages yet. */
  readonly inbox = (name: AuditInbox): string => `${this.folder}/${name}`;

  readonly page = (name: string): string => `${this.pages}/${name}`;
}
