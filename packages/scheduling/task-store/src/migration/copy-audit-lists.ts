import { AuditLogStore } from '../audit/audit-log-store.ts';
import { addPlainFolders } from '../cluster/initialise.ts';
import { findUncopied, readAuditLists, takeFingerprints, toListPaths } from './audit-lists.ts';
import type { MigrationContext } from './migration-step.ts';

/** Copies the entries of the short audit lists into the log. Each list fills one transaction, with its fingerprints. */
export async function copyAuditLists({ client, layout, term, write }: MigrationContext): Promise<void> {
  const log = new AuditLogStore(client, layout);
  const { copied: path } = toListPaths(layout);
  let lists = await readAuditLists(client, layout);
  for (const { list, entries } of findUncopied(lists, (await log.readIndex()).writtenAt)) {
    await addPlainFolders(client, [path]);
    lists = { ...lists, copied: takeFingerprints(lists, list) };
    const parts = await log.planMove({ items: [], entries, signals: [] }, term);
    await write([[...parts, { op: 'setData', path, data: Buffer.from(JSON.stringify(lists.copied)) }]]);
  }
}
