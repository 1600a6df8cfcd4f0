import { chunk, eachLimited } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { type ChildLink, encodeRecord, FamilyRecord, RecordError, readSubmitRun } from '@reeve/tasks';
import { type FamilyTask, readFamilyOutlines } from '../families/family-task.ts';
import { listAllTasks } from '../families/id-scan.ts';
import { readStoredRecord } from '../families/record-pages.ts';
import { hashEntryName } from '../journals/entry-hash.ts';
import { listFolders } from '../journals/journal-folders.ts';
import { readJournal } from '../journals/read-journal.ts';
import type { MigrationContext } from './migration-step.ts';
import { upgradeJournal } from './upgrade-journal.ts';

const TASKS_PER_BATCH = 2_000;
/** A stored journal has up to 10 MiB. */
const JOURNALS_IN_FLIGHT = 16;

/** Brings the journal of each durable task into the form from which a retry is planned. */
export async function upgradeJournals(context: MigrationContext): Promise<void> {
  const { client, layout } = context;
  for (const taskIds of chunk([...(await listAllTasks(context))], TASKS_PER_BATCH)) {
    const listings = await listFolders(
      client,
      taskIds.map((taskId) => layout.stepsOf(taskId)),
    );
    const tasks = await readFamilyOutlines(
      context,
      taskIds.filter((_, at) => listings[at] !== undefined),
    );
    await eachLimited(
      tasks.filter(({ kind }) => kind === 'durable'),
      JOURNALS_IN_FLIGHT,
      async (task) => {
        // The worker fails a task whose journal is unreadable.
        const parts = await planUpgrade(context, task).catch((error) =>
          error instanceof RecordError ? [] : Promise.reject(error),
        );
        await context.write(parts.map((part) => [part]));
      },
    );
  }
}

/** The deletions come last, because the other writes derive from those entries. */
async function planUpgrade(context: MigrationContext, task: FamilyTask): Promise<readonly TransactionPart[]> {
  const { client, layout } = context;
  const { taskId, run, status } = task;
  const journal = await readJournal(client, { layout, taskId });
  if (journal === undefined) return [];
  const { record, entries } = journal;
  const family = new FamilyRecord({ run }, (await readStoredRecord(context, task))?.entries ?? []);
  const isCurrent = (link: ChildLink) => link.inferred !== true && readSubmitRun(link) >= record.firstRun;
  const keys = new Map(
    family.entries.flatMap((one) => (one.kind === 'child' && isCurrent(one) ? [[one.taskId, one.key]] : [])),
  );
  const children = (await readFamilyOutlines(context, [...keys.keys()])).map(({ taskId: child, spec }) => ({
    key: keys.get(child) as string,
    taskId: child,
    submittedAt: spec.submittedAt,
  }));
  const state = status !== undefined || record.run !== run ? 'ended' : run > 0 ? 'retried' : 'live';
  const upgraded = upgradeJournal({ entries, state, children });
  const toPath = (name: string) => `${layout.stepsOf(taskId)}/${hashEntryName(name)}`;
  const before = new Map(entries.map((entry) => [entry.name, entry]));
  const remaining = new Set(upgraded.map(({ name }) => name));
  return [
    ...upgraded
      .filter((entry) => entry !== before.get(entry.name))
      .map((entry): TransactionPart => {
        const write = { path: toPath(entry.name), data: encodeRecord('step', entry) };
        return before.has(entry.name) ? { op: 'setData', ...write } : { op: 'create', ...write };
      }),
    ...entries.flatMap(({ name }) => (remaining.has(name) ? [] : ({ op: 'delete', path: toPath(name) } as const))),
  ];
}
