import type { Context } from '@reeve/command/context';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { Reeve } from '@reeve/sdk';
import { type ChangeOrder, getSession } from '@reeve/sdk/changing';
import { AuditWriter } from '@reeve/task-store/audit';

/** Records the tasks of a bulk change step by step, because it can take hours and may be killed. */
export async function withBulkAudit<T>(
  { output }: Context,
  { reeve, what }: { readonly reeve: Reeve; readonly what: ChangeOrder['do'] },
  work: (audit: ChangeOrder['audit']) => Promise<T>,
): Promise<T> {
  const { connection, layout } = getSession(reeve);
  const writer = new AuditWriter({ withClient: (write) => connection.run(write), layout });
  const call = { by: localIdentity(), unverified: true, call: `reeve tasks ${what}` } as const;
  try {
    return await work((step) => writer.add({ ...step, ...call }));
  } finally {
    if (!(await writer.close())) output.note('Warning: the audit log lacks some of the changed tasks.');
  }
}
