import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  configRevisionPath,
  decodeSlotGrant,
  encodeGrantedAssignment,
  type Layout,
  type SlotGrant,
  toPagePart,
} from '@reeve/tasks';
import { toFenceParts } from '../families/record-pages.ts';
import { failedMultiPart } from '../multi-write.ts';
import type { EncodedTask } from '../tasks/task-store.ts';

/** A slot grant, and the version of its znode. */
export interface StoredGrant {
  readonly grant: SlotGrant;
  readonly version: number;
}

interface GrantedWrite {
  readonly layout: Layout;
  readonly stored: StoredGrant;
  readonly task: EncodedTask;
  readonly workerId: string;
}

/** Reads the grant, if there is one. `onChange` is called once, at its next change. */
export async function watchSlotGrant(
  client: Coordination,
  { slotGrant: path }: Layout,
  onChange: () => void,
): Promise<StoredGrant | undefined> {
  if ((await client.exists(path, { watch: onChange })) === undefined) return undefined;
  const znode = await client.getData(path).catch(ignoreCodes('no_node', 'no_auth'));
  const grant = znode && decodeSlotGrant(znode.data);
  return grant && { grant, version: znode.stat.version };
}

/**
 * Creates a task and its assignment in one transaction. Unless it is `written`, nothing has changed, and an ordinary submit
 * finds out why. After a rejection the outcome is unknown, and an ordinary submit is safe too.
 */
export async function submitGranted(
  client: Coordination,
  { layout, stored: { grant, version }, task, workerId }: GrantedWrite,
  options?: RequestOptions,
): Promise<'written' | 'revoked' | 'refused'> {
  const checks: TransactionPart[] = [
    { op: 'check', path: layout.primary, version: grant.epoch },
    { op: 'check', path: layout.slotGrant, version },
    { op: 'check', path: configRevisionPath(layout.root), version: grant.configVersion },
  ];
  const parts: TransactionPart[] = [
    ...checks,
    // The assignment comes first. Events can arrive in separate reads, and a primary that saw the task wait would assign it.
    { op: 'create', path: layout.assignment(workerId, task.taskId), data: encodeGrantedAssignment(task.data) },
    { op: 'create', path: layout.task(task.taskId), data: task.data },
  ];
  if (task.page !== undefined) parts.push(...toFenceParts([task]), toPagePart(task.page));
  try {
    await client.multi(parts, options);
    return 'written';
  } catch (error) {
    const facts = failedMultiPart(error);
    if (facts === undefined) throw error;
    return facts.failedPart < checks.length || facts.code === 'no_auth' ? 'revoked' : 'refused';
  }
}
