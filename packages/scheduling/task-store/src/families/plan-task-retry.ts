/* Asks the planner about the retry of one task, and turns its answer into what that retry stores. Writes nothing. */

import { type Call, type Family, type PlannedCall, planRetry, type RetryPlan, type RetryRequest } from '@reeve/run-log';
import type { FamilyEntry, RecordPage, Retried } from '@reeve/tasks';
import type { Workflow } from '@reeve/workflows';
import { loadWorkflows, type TaskLog } from './family-log.ts';

export interface TaskRetryRequest extends RetryRequest {
  /** The definition that replaces that of a workflow. `from` has the steps that it changes or drops. */
  readonly corrected?: Workflow | undefined;
  /** Set if its parent gives the task another payload. */
  readonly hasNewPayload?: boolean | undefined;
}

/** The part of a plan that is stored with the task. Its descendants are planned again when they resume. */
export interface RetryWrite extends Pick<Retried, 'cuts' | 'flags'> {
  readonly fresh?: boolean | undefined;
  /** Pages to add to the task's family record. */
  readonly pages?: readonly RecordPage[] | undefined;
}

export interface TaskRetryPlan {
  readonly plan: RetryPlan;
  /** Empty for a refusal. */
  readonly write: RetryWrite;
}

/** Everything that a task has done follows its payload. A new one takes the place of an undone call. */
const PAYLOAD: Call = { name: 'reeve:payload', kind: 'gate', state: 'succeeded', order: 0, undo: 'done' };

export async function planTaskRetry(log: TaskLog, request: TaskRetryRequest): Promise<TaskRetryPlan> {
  const { fresh, force, fromRelease, hasNewPayload } = request;
  const abandoned = force || fresh ? [] : await listAbandonedUndos(log, request);
  if (abandoned.length > 0) return { plan: { refused: 'undo_not_run', inPlace: abandoned }, write: {} };
  const plan = planRetry(hasNewPayload ? withPayloadCall(log) : log, request);
  if (plan.refused !== undefined) return { plan, write: {} };
  if (fresh) return { plan, write: { fresh } };
  const keep = request.keep || request.repeatCaught;
  const flags = { ...(keep && { keep }), ...(force && { force }), ...(fromRelease !== undefined && { fromRelease }) };
  const run = log.stored.run + 1;
  const cut = plan.tasks[0]?.cut;
  const isOwn = ({ taskId }: PlannedCall) => taskId === log.taskId;
  const calls = { reopen: plan.reopen.filter(isOwn), discard: plan.discard.filter(isOwn) };
  const write = {
    ...(Object.keys(flags).length > 0 && { flags }),
    ...(cut && { cuts: [...(log.journal?.cuts ?? []), { ...cut, run }] }),
    pages: log.family?.writer?.toPages(await toEntries(log, { ...request, ...calls })),
  };
  return { plan, write };
}

function withPayloadCall({ taskId, kind, calls }: TaskLog): Family {
  const follow = (call: Call) => (call.dependsOn?.length === 0 ? { ...call, dependsOn: [PAYLOAD.name] } : call);
  return { taskId, kind, calls: kind === 'plain' ? calls : [PAYLOAD, ...calls.map(follow)] };
}

/** The calls whose undo step a correction renames, drops or points at another step. Their undos could not be found again. */
async function listDisowned({ calls, workflow }: TaskLog, corrected: Workflow | undefined) {
  if (workflow === undefined || corrected === undefined) return { undoSteps: [], calls: [] };
  const { readKeyStep } = await loadWorkflows();
  const lost = Object.entries(workflow.steps).filter(
    ([name, { undoes }]) => undoes !== undefined && corrected.steps[name]?.undoes !== undoes,
  );
  const undone = new Set(lost.map(([, { undoes }]) => undoes));
  return { undoSteps: lost.map(([name]) => name), calls: calls.filter(({ name }) => undone.has(readKeyStep(name))) };
}

async function listAbandonedUndos(log: TaskLog, { corrected }: TaskRetryRequest): Promise<readonly PlannedCall[]> {
  const { calls } = await listDisowned(log, corrected);
  return calls.flatMap(({ name, kind, state, undo }) =>
    undo === 'begun' ? { taskId: log.taskId, name, kind, state } : [],
  );
}

async function toEntries(
  log: TaskLog,
  request: TaskRetryRequest & Record<'reopen' | 'discard', readonly PlannedCall[]>,
): Promise<readonly FamilyEntry[]> {
  if (log.workflow === undefined) return [];
  const { toRetryEntries } = await loadWorkflows();
  const { reopen, discard, from = [], force = false, corrected } = request;
  const run = log.stored.run + 1;
  const disowned = await listDisowned(log, corrected);
  const named = [...from, ...disowned.calls.map(({ name }) => name)];
  return [
    ...toRetryEntries({ run, calls: log.calls, reopen, discard, from: named, force }),
    ...disowned.undoSteps.map((step) => ({ kind: 'reset', step, run }) as const),
  ];
}
