/*
 * Everything that is known about the families of version 1.2, which have no record. Their children are found by their specs.
 * A workflow kept facts about its steps in markers and in its checkpoint. The retry of a nested workflow was a new task,
 * whose `resumes` lists the runs of its predecessors; a record numbers those runs -1, -2 and so on, from the newest.
 */

import { type ChildLink, type FamilyEntry, isTaskId, type Layout, listOwnTasks, type TaskId } from '@reeve/tasks';
import { childId, type Parent } from '../families/child-id.ts';
import { type FamilyTask, readFamilyOutlines } from '../families/family-task.ts';
import { readResumes } from '../families/predecessors.ts';
import { listFolders } from '../journals/journal-folders.ts';
import { readJournal } from '../journals/read-journal.ts';
import { findRecord, readAll } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { readCheckpoint } from './former-checkpoint.ts';
import type { TaskSurvey } from './task-survey.ts';

const JOIN_MARKER = '~joined-for-';
const FACT_MARKER = /^~(tolerated|items_[\da-f]+)-(\d+)-(.+)$/;
const WAIT_NAME = /^(\S+)(?: \(retry (\d+)\))?$/;

interface Surveyed extends Target, Pick<TaskSurvey, 'children'> {}

/** A run of a workflow or of a predecessor, with its number in the record. */
interface Run extends Parent {
  readonly number: number;
}

interface Marker {
  readonly owner: TaskId;
  readonly path: string;
  readonly name: string;
}

/** Infers the entries that a parent's record lacks. @param stored undefined if it has no record */
export async function inferMissing(
  target: Surveyed,
  parent: FamilyTask,
  stored: readonly FamilyEntry[] | undefined,
): Promise<readonly FamilyEntry[]> {
  const entries = stored ?? [];
  if (parent.kind !== 'workflow') {
    const linked = new Set(listOwnTasks(entries));
    const links = await inferChildren(target, { parent, hasRecord: stored !== undefined });
    return links.filter(({ taskId }) => !linked.has(taskId));
  }
  const latestRuns = new Map<string, number>();
  const readLatestRun = (entry: FamilyEntry) => latestRuns.get(toSubject(entry)) ?? Number.NEGATIVE_INFINITY;
  for (const entry of entries) latestRuns.set(toSubject(entry), Math.max(entry.run, readLatestRun(entry)));
  return (await inferSteps(target, parent)).filter((entry) => entry.run > readLatestRun(entry));
}

/** Names what an entry is about. An entry of a later run with the same subject supersedes it. */
function toSubject(entry: FamilyEntry): string {
  if (entry.kind === 'halt' || entry.kind === 'rewind' || entry.kind === 'due') return entry.kind;
  if (entry.kind === 'child') return `child ${entry.key} ${entry.taskId}`;
  return `${entry.kind} ${entry.kind === 'failure' ? entry.key : entry.step}`;
}

async function readJournalHead({ client, layout }: Target, { taskId }: FamilyTask) {
  const [stored] = await readAll(client, [layout.stepsOf(taskId)]);
  return findRecord('journal', stored);
}

async function inferChildren(
  target: Surveyed,
  { parent, hasRecord }: { readonly parent: FamilyTask; readonly hasRecord: boolean },
): Promise<readonly ChildLink[]> {
  const journal = await readJournalHead(target, parent);
  // A worker of 1.3 has begun such a journal, and would have created the record with the first child.
  if (!hasRecord && journal?.hasSchema !== undefined) return [];
  const candidates = await readFamilyOutlines(target, target.children.get(parent.taskId) ?? []);
  return candidates
    .filter(({ spec }) => spec.attached !== undefined)
    .map(({ taskId, znode }) => {
      const isCurrent = journal !== undefined && znode.stat.czxid > (parent.journalZxid ?? 0);
      return { kind: 'child', key: taskId, taskId, run: isCurrent ? journal.firstRun : -1, inferred: true };
    });
}

async function inferSteps(target: Surveyed, workflow: FamilyTask): Promise<readonly FamilyEntry[]> {
  const runs = listRuns(workflow);
  const markers = await listMarkers(target, runs);
  const [children, joins, waits, checkpoint] = await Promise.all([
    readFamilyOutlines(target, [...new Set(runs.flatMap(({ taskId }) => target.children.get(taskId) ?? []))]),
    readJoins(target, markers).then((joins) => linkJoins(target, { joins, runs })),
    inferWaits(target, runs),
    readCheckpoint(target, workflow),
  ]);
  const links = children.flatMap((child) => linkChild(child, { runs, current: workflow.run }) ?? []);
  const facts = markers.flatMap((marker) => toFact(marker, runs) ?? []);
  return [...links, ...joins, ...facts, ...waits, ...checkpoint].sort((a, b) => a.run - b.run);
}

function listRuns({ taskId, run, spec }: FamilyTask): readonly Run[] {
  const own = Array.from({ length: run + 1 }, (_, number) => ({ taskId, run: number, number }));
  return [
    ...readResumes(spec).map((one, at, all) => ({ taskId: one.taskId, run: one.redriven, number: at - all.length })),
    ...own,
  ];
}

function findRun(runs: readonly Run[], taskId: string | undefined, ownRun: number | undefined): number | undefined {
  return runs.find((run) => run.taskId === taskId && run.run === ownRun)?.number;
}

/** The tags of a task name its step and item. Its id confirms them, and tells the run. */
function linkChild(
  { taskId, spec: { parent, tags = {} }, run: taskRun, retried }: FamilyTask,
  { runs, current }: { readonly runs: readonly Run[]; readonly current: number },
): ChildLink | undefined {
  const steps = [tags['reeve.step'], tags.step].filter((step) => step !== undefined);
  const items = [tags['reeve.item'], tags.item].filter((item) => item !== undefined);
  for (const key of steps.flatMap((step) => [step, ...items.map((item) => `${step}[${item}]`)])) {
    const submittedIn = runs.find((run) => run.taskId === parent && childId(run, { key }) === taskId)?.number;
    if (submittedIn === undefined) continue;
    const resumedIn = findRun(runs, retried?.resumedBy?.taskId, retried?.resumedBy?.redriven) ?? submittedIn;
    const failedIn = findRun(runs, parent, retried?.failedInRun) ?? Number.NEGATIVE_INFINITY;
    // If the task was retried by its id after the latest run, omit `taskRun`, so that the next run notices the retry.
    if (failedIn >= current) return { kind: 'child', key, taskId, run: resumedIn, submittedIn };
    const run = Math.max(resumedIn, failedIn + 1);
    return { kind: 'child', key, taskId, run, submittedIn, taskRun };
  }
  return undefined;
}

async function listMarkers({ client, layout }: Target, runs: readonly Run[]): Promise<readonly Marker[]> {
  const owners = [...new Set(runs.map(({ taskId }) => taskId))];
  const folders = owners.map((owner) => layout.signalsOf(owner));
  const listings = await listFolders(client, folders);
  return owners.flatMap((owner, at) => listings[at]?.map((name) => toMarker(layout, owner, name)) ?? []);
}

function toMarker(layout: Layout, owner: TaskId, name: string): Marker {
  return { owner, name, path: `${layout.signalsOf(owner)}/${name}` };
}

function toFact({ owner, name }: Marker, runs: readonly Run[]): FamilyEntry | undefined {
  const [, fact = '', ownRun, step = ''] = FACT_MARKER.exec(name) ?? [];
  const run = findRun(runs, owner, Number(ownRun));
  if (run === undefined) return undefined;
  if (fact === 'tolerated') return { kind: 'tolerated', step, run };
  return { kind: 'list', step, run, digest: fact.slice('items_'.length) };
}

type Join = Marker & { readonly taskId: TaskId; readonly key: string };

/** The name of such a marker ends with the id that the step's own task would have had. */
async function readJoins({ client }: Target, all: readonly Marker[]): Promise<Join[]> {
  const markers = all.filter(({ name }) => name.startsWith(JOIN_MARKER));
  const paths = markers.map(({ path }) => path);
  return (await readAll(client, paths)).flatMap((result, at) => {
    const [taskId = '', key = ''] = 'data' in result ? String(result.data).split(' ') : [];
    return isTaskId(taskId) ? [{ ...(markers[at] as Marker), taskId, key }] : [];
  });
}

async function linkJoins(
  target: Target,
  { joins, runs }: { readonly joins: readonly Join[]; readonly runs: readonly Run[] },
): Promise<readonly ChildLink[]> {
  const joined = await readFamilyOutlines(target, [...new Set(joins.map(({ taskId }) => taskId))]);
  const taskRuns = new Map(joined.map(({ taskId, run }) => [taskId, run]));
  return joins.flatMap(({ name, taskId, key }) => {
    const run = runs.find((one) => name === JOIN_MARKER + childId(one, { key }))?.number;
    const taskRun = taskRuns.get(taskId);
    return run === undefined || taskRun === undefined
      ? []
      : [{ kind: 'child', key, taskId, run, taskRun, joined: true }];
  });
}

async function inferWaits({ client, layout }: Target, runs: readonly Run[]): Promise<readonly FamilyEntry[]> {
  const waits: FamilyEntry[] = [];
  for (const taskId of new Set(runs.flatMap((run) => (run.number < 0 ? run.taskId : [])))) {
    for (const { name } of (await readJournal(client, { layout, taskId }))?.entries ?? []) {
      const [, step, ownRun = 0] = WAIT_NAME.exec(name) ?? [];
      const run = findRun(runs, taskId, Number(ownRun));
      if (step !== undefined && run !== undefined) waits.push({ kind: 'wait', step, run, taskId, name });
    }
  }
  return waits;
}
