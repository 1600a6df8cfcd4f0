import { ignoreCodes } from '@reeve/base';
import { listPredecessors, readFamilyOutlines, readFamilyTask, readStoredRecord } from '@reeve/task-store';
import { classifyWork, FamilyRecord, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';
import type { ChildTask, StepSummary, Workflow } from '@reeve/workflows';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { ReeveError } from '../reeve-error.ts';
import type { TaskReport, TaskSteps } from '../results/task-handle.ts';
import { scanAssignments } from '../waiting/task-scan.ts';

/** A workflow run and the status of each step. */
export interface WorkflowReport {
  readonly name: string;
  readonly task: TaskReport;
  readonly steps: readonly StepSummary[];
}

interface ReportSources {
  readonly session: Session;
  readonly options: CallOptions;
  /** Returns the tasks that a record links. Default: they are read from the coordinator. */
  readonly findTasks?: (taskIds: readonly TaskId[]) => Promise<readonly ChildTask[]>;
  /** Called only for a workflow without a complete record. */
  readonly listChildren: (parent: TaskId) => Promise<readonly ChildTask[]>;
  /** Called only for a workflow with sleep or signal steps. */
  readonly readSteps: (parent: TaskId) => Promise<TaskSteps>;
}

/** Builds the report of a workflow from its record. @throws ReeveError `invalid_argument` for another kind of task */
export async function buildWorkflowReport(task: TaskReport, sources: ReportSources): Promise<WorkflowReport> {
  const { session, options, listChildren, readSteps } = sources;
  const { findStepStates, isWaitStep, summarizeSteps } = await import('@reeve/workflows');
  const stored = task.archived ? undefined : await readRecord(session, task.taskId, options);
  const { record, status, spec } = stored ?? { ...task, record: undefined };
  const { name, workflow } = await readDefinition({ taskId: task.taskId, spec });
  const parents = [...listPredecessors(spec), task.taskId];
  const links = record && [...findStepStates(workflow, record).values()].flatMap(({ tasks }) => tasks);
  const taskRuns = new Map(links?.map(({ taskId, taskRun = 0 }) => [taskId, taskRun]));
  const findTasks = sources.findTasks ?? (() => readTasks(session, { taskRuns, isOpen: !status }, options));
  const children = await (links ? findTasks([...taskRuns.keys()]) : Promise.all(parents.map((id) => listChildren(id))));
  const waiting = Object.values(workflow.steps).some(isWaitStep) ? parents : [];
  const journals = await Promise.all(waiting.map((parent) => readSteps(parent).catch(ignoreCodes('task_unknown'))));
  const entries = journals.flatMap((journal) => journal?.entries ?? []);
  const steps = summarizeSteps({ workflow, record, status, children: children.flat(), entries });
  return { name, task, steps };
}

/** @throws ReeveError `invalid_argument` for another kind of task */
export async function readDefinition({
  taskId,
  spec: { work },
}: Pick<TaskReport, 'taskId' | 'spec'>): Promise<{ readonly name: string; readonly workflow: Workflow }> {
  const found = classifyWork(work);
  if (work.kind !== 'handler' || found.kind !== 'workflow') throw notAWorkflow(taskId);
  const { parseRun, WorkflowError } = await import('@reeve/workflows');
  try {
    return { name: found.name, workflow: parseRun(work.payload).workflow };
  } catch (error) {
    throw error instanceof WorkflowError ? notAWorkflow(taskId, ` ${error.message}`) : error;
  }
}

/** Returns undefined without a complete record. Reads the task again, because its run tells which entries are current. */
function readRecord(
  { connection, layout }: Session,
  taskId: TaskId,
  options: CallOptions,
): Promise<{ record: FamilyRecord; spec: TaskSpec; status: TaskStatus | undefined } | undefined> {
  return connection.run(async (client, request) => {
    const task = await readFamilyTask({ client, layout }, taskId, request);
    const stored = task && (await readStoredRecord({ client, layout }, task, request));
    if (task === undefined || stored === undefined || stored.endsInferred) return undefined;
    const { run, retried, spec, status } = task;
    return { record: new FamilyRecord({ run, freshRun: retried?.freshRun }, stored.entries), spec, status };
  }, options);
}

/** @param taskRuns the run of each task that the record links */
function readTasks(
  { connection, layout }: Session,
  { taskRuns, isOpen }: { readonly taskRuns: ReadonlyMap<TaskId, number>; readonly isOpen: boolean },
  options: CallOptions,
): Promise<readonly ChildTask[]> {
  return connection.run(async (client, request) => {
    const tasks = await readFamilyOutlines({ client, layout }, [...taskRuns.keys()], request);
    const running = tasks.some(({ status }) => !status)
      ? await scanAssignments(client, { layout, request })
      : undefined;
    return tasks.map(({ taskId, spec, run, status }) => {
      // The primary has yet to resume it.
      if (isOpen && run < (taskRuns.get(taskId) ?? 0)) return toChildTask({ taskId, spec, state: 'waiting' });
      const state = status?.outcome ?? (running?.has(taskId) ? 'running' : 'waiting');
      return toChildTask({ taskId, spec, status, state });
    });
  }, options);
}

interface ListedTask extends Pick<ChildTask, 'taskId' | 'state'> {
  readonly spec: Pick<TaskSpec, 'tags' | 'submittedAt'>;
  readonly status?: TaskStatus | undefined;
}

export function toChildTask({ taskId, state, spec: { tags, submittedAt }, status }: ListedTask): ChildTask {
  const { startedAt, finishedAt, error } = status ?? {};
  const attempts = status && status.attempts - (status.resumptions ?? 0);
  return { taskId, tags, state, submittedAt, attempts, startedAt, finishedAt, message: error?.message };
}

function notAWorkflow(taskId: TaskId, reason = ''): ReeveError {
  const advice = `Inspect it with "reeve tasks get ${taskId}".`;
  return new ReeveError({ code: 'invalid_argument', taskId, advice }, `Task ${taskId} is not a workflow.${reason}`);
}
