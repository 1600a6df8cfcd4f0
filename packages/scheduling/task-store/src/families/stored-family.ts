import type { RequestOptions } from '@reeve/client';
import { type FamilyEntry, FamilyRecord, listOwnTasks, type TaskId } from '@reeve/tasks';
import type { Target } from '../target.ts';
import type { FamilyTask } from './family-task.ts';
import { createRecord, isInferred, type PageWriter, readStoredRecord } from './record-pages.ts';

/** The record of a parent. */
export interface StoredFamily {
  readonly record: FamilyRecord;
  /** The children of all its runs, also of those that a fresh retry has discarded. */
  readonly children: readonly TaskId[];
  /** Undefined if it has no record yet. */
  readonly writer: PageWriter | undefined;
}

export async function readFamily(target: Target, parent: FamilyTask, options?: RequestOptions): Promise<StoredFamily> {
  const stored = await readStoredRecord(target, parent, options);
  return toFamily(parent, stored?.entries ?? [], stored?.writer);
}

/** Reads or creates the record for an attempt of its parent. Leaves out inferred links, so that its replay replaces them. */
export async function openFamily(
  target: Target,
  parent: FamilyTask,
  options?: RequestOptions,
): Promise<StoredFamily & { readonly writer: PageWriter }> {
  const stored = await readStoredRecord(target, parent, options);
  const writer = stored?.writer ?? (await createRecord(target, parent, options));
  return { ...toFamily(parent, stored?.entries.filter((entry) => !isInferred(entry)) ?? [], writer), writer };
}

export function toFamily(
  parent: FamilyTask,
  entries: readonly FamilyEntry[],
  writer: PageWriter | undefined,
): StoredFamily {
  const record = new FamilyRecord({ run: parent.run, freshRun: findFreshRun(parent) }, entries);
  return { record, children: listOwnTasks(entries), writer };
}

/** The links of a durable task name the run that began its journal, which counts restarts as well as manual retries. */
function findFreshRun({ retried, spec: { restarted } }: FamilyTask): number | undefined {
  if (restarted === undefined) return retried?.freshRun;
  return Math.max(restarted.firstRun, (retried?.freshRun ?? 0) + restarted.count);
}
