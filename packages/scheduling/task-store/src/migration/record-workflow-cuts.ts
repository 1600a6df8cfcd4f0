/*
 * Reeve 1.x stored no plan with the retry of a workflow. Its workers derived from all earlier runs which steps had to start
 * over and which failures stayed.
 */

import { chunk, eachLimited } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { type FamilyEntry, type FamilyRecord, readSubmitRun, type TaskId, toPagePart } from '@reeve/tasks';
import type { Workflow } from '@reeve/workflows';
import { loadWorkflows } from '../families/family-log.ts';
import { readFamilyOutlines, readFamilyTask } from '../families/family-task.ts';
import { readStoredRecord } from '../families/record-pages.ts';
import { toFamily } from '../families/stored-family.ts';
import type { MigrationContext } from './migration-step.ts';

const WORKFLOWS_PER_BATCH = 200;
const WORKFLOWS_IN_FLIGHT = 32;
const NEVER = Number.NEGATIVE_INFINITY;

/** The latest runs in which a step, or one before it, has started over, has run, and has run again after its undo. */
type Runs = Readonly<Record<'restarted' | 'changed' | 'redone', number>>;

/** Writes those decisions into the records of the workflows that have been retried. */
export async function recordWorkflowCuts(context: MigrationContext): Promise<void> {
  for (const taskIds of chunk((await context.surveyTasks()).workflows, WORKFLOWS_PER_BATCH)) {
    const parts: TransactionPart[][] = [];
    const outlines = await readFamilyOutlines(context, taskIds);
    const retried = outlines.filter(({ run, spec }) => run > 0 || spec.parent !== undefined);
    await eachLimited(
      retried,
      WORKFLOWS_IN_FLIGHT,
      async ({ taskId }) => void parts.push(await planPages(context, taskId)),
    );
    await context.write(parts.filter((own) => own.length > 0));
  }
}

async function planPages(context: MigrationContext, taskId: TaskId): Promise<TransactionPart[]> {
  const task = await readFamilyTask(context, taskId);
  const workflow = task && (await loadWorkflows()).readStoredRun(task.spec.work)?.workflow;
  const stored = task && (await readStoredRecord(context, task));
  if (task === undefined || workflow === undefined || stored === undefined) return [];
  const entries = await inferCuts(workflow, toFamily(task, stored.entries, undefined).record);
  return (stored.endsInferred ? stored.writer.toInferredPages(entries) : stored.writer.toPages(entries)).map(
    toPagePart,
  );
}

/** Returns only the entries that the record lacks. */
export async function inferCuts(workflow: Workflow, record: FamilyRecord): Promise<readonly FamilyEntry[]> {
  if (!record.hasEarlierRuns) return [];
  const { findDependencies, isCleanupStep, isSignalStep, sortTopologically, StepLinks } = await loadWorkflows();
  const [dependencies, links] = [findDependencies(workflow), new StepLinks(workflow, record)];
  const runs = new Map<string, Runs>();
  return sortTopologically(dependencies).flatMap((name): readonly FamilyEntry[] => {
    const step = workflow.steps[name];
    if (step === undefined || step.undoes !== undefined) return [];
    const before = (kind: keyof Runs) => findLatest((dependencies.get(name) ?? []).map((one) => runs.get(one)?.[kind]));
    const [tasks, end] = [links.listTasks(name), links.findOutcome(name)];
    const ranIn = findLatest(tasks.map(({ run }) => run));
    const undos = record.listKeys(links.findUndoStep(name) ?? '').flatMap((key) => record.listTasks(key));
    const undoneIn = findLatest(undos.map(readSubmitRun).filter((run) => run < record.run));
    const toleratedIn = findLatest(
      record
        .list('tolerated', name)
        .map(({ run }) => run)
        .filter((run) => run < record.run),
    );
    const stale = isCleanupStep(step) ? before('changed') : isSignalStep(step) ? before('redone') : NEVER;
    // An interrupted migration may have written the reset of a signal step, which the later steps do not share.
    const own = isSignalStep(step) && links.since(name) <= stale ? NEVER : links.since(name);
    const restarted = Math.max(own, before('restarted'), isCleanupStep(step) ? stale : NEVER);
    const since = Math.max(restarted, (end?.run ?? ranIn) < stale ? stale : NEVER);
    const staysFailed = toleratedIn > NEVER && toleratedIn >= Math.max(since, ranIn);
    const runsAgain = !staysFailed && (end?.state === 'failed' || (undoneIn > NEVER && undoneIn >= ranIn));
    runs.set(name, {
      // A record from before 1.3 has no ends. Every step that ran again made the later ones start over.
      restarted: Math.max(restarted, end === undefined && ranIn > record.firstRun ? ranIn : (end?.executedIn ?? NEVER)),
      changed: Math.max(before('changed'), runsAgain ? record.run : ranIn),
      redone: Math.max(before('redone'), staysFailed ? NEVER : undoneIn + 1),
    });
    const isFirst = record.entries.every(({ run }) => run >= since);
    return [
      ...(since > links.since(name) && !isFirst ? [{ kind: 'reset', step: name, run: since } as const] : []),
      ...(staysFailed && !links.keepsFailures(name) ? [{ kind: 'kept', step: name, run: record.run } as const] : []),
    ];
  });
}

function findLatest(runs: readonly (number | undefined)[]): number {
  return runs.reduce<number>((latest, run = NEVER) => Math.max(latest, run), NEVER);
}
