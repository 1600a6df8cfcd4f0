/* Reeve 1.2 and earlier wrote no family records, and left those of 1.3 incomplete when they ran their tasks after a rollback. */

import { chunk, eachLimited, tryParseJson } from '@reeve/base';
import type { ReadResult, TransactionPart } from '@reeve/client';
import { encodeRecordOwner, type TaskId, toPagePart } from '@reeve/tasks';
import { type FamilyTask, readFamilyOutlines, readFamilyTask } from '../families/family-task.ts';
import { PageWriter, readStoredRecord } from '../families/record-pages.ts';
import { addBucket, listFolders } from '../journals/journal-folders.ts';
import { readAll, toZnode } from '../reads/read-records.ts';
import { inferMissing } from './infer-family.ts';
import type { MigrationContext } from './migration-step.ts';

const PARENTS_PER_BATCH = 200;
const PARENTS_IN_FLIGHT = 32;

/** Infers the entries that each parent's record lacks, so that no reader has to search for children. */
export async function recordFamilies(context: MigrationContext): Promise<void> {
  const { client, layout } = context;
  const { workflows, children } = await context.surveyTasks();
  for (const taskIds of chunk([...new Set([...workflows, ...children.keys()])], PARENTS_PER_BATCH)) {
    const heads = await readAll(client, taskIds.map(layout.linksOf));
    const headsById = new Map(taskIds.map((taskId, at) => [taskId, heads[at]]));
    const parents = await readFamilyOutlines(context, taskIds);
    const incomplete = parents.filter((parent) => !isComplete(context, parent, headsById.get(parent.taskId)));
    const parts: TransactionPart[] = [];
    await eachLimited(incomplete, PARENTS_IN_FLIGHT, async (parent) => {
      for (const part of await planRecord(context, parent, children)) parts.push(part);
    });
    await context.write(parts.map((part) => [part]));
  }
}

/** Reeve 1.3 noted in a record since when all primaries had kept records, and removed that note for a worker of 1.2. */
function isComplete({ found }: MigrationContext, { spec }: FamilyTask, head: ReadResult | undefined): boolean {
  const owner = Object(tryParseJson(toZnode(head)?.data ?? null));
  return (
    owner.submittedAt === spec.submittedAt &&
    owner.familiesSince !== undefined &&
    owner.familiesSince === found.familiesSince
  );
}

/** The owner of a new record comes last, so an interrupted one does not count, and is replaced. */
async function planRecord(
  context: MigrationContext,
  outline: FamilyTask,
  children: ReadonlyMap<TaskId, readonly TaskId[]>,
): Promise<readonly TransactionPart[]> {
  const { client, layout } = context;
  const { taskId, spec } = outline;
  // The outline of a large workflow lacks its predecessors.
  const parent = outline.kind === 'workflow' ? await readFamilyTask(context, taskId) : outline;
  if (parent === undefined) return [];
  const stored = await readStoredRecord(context, parent);
  const missing = await inferMissing({ client, layout, children }, parent, stored?.entries);
  if (missing.length === 0) return [];
  if (stored !== undefined) return stored.writer.toInferredPages(missing).map(toPagePart);
  const path = layout.linksOf(taskId);
  const [[leftovers]] = await Promise.all([listFolders(client, [path]), addBucket(client, layout.links, taskId)]);
  return [
    ...(leftovers?.map((name) => ({ op: 'delete', path: `${path}/${name}` }) as const) ?? [
      { op: 'create', path, data: null } as const,
    ]),
    ...new PageWriter(layout, taskId, []).toInferredPages(missing).map(toPagePart),
    { op: 'setData', path, data: encodeRecordOwner(spec) },
  ];
}
