/* Asks the planner about the retry of one task, and turns its answer into what that retry stores. Writes nothing. */

import { type Call, type Family, type PlannedCall, planRetry, type RetryPlan, type RetryRequest } from '@reeve/run-log';
import type { RecordPage, Retried } from '@reeve/tasks';
import type { Correction } from '@reeve/workflows';
import { loadWorkflows, type TaskLog } from './family-log.ts';

export interface TaskRetryRequest extends RetryRequest {
  /** Replaces the definition of a workflow. */
  readonly correction?: Correction | undefined;
  /** Set if its parent gives the task another payload. */
  readonly hasNewPayload?: boolean | undefined;
}

/** The part of a plan that is stored with the task. Its descendants are planned again when they resume. */
export interface RetryWrite extends Pick<Retried, 'cuts' | 'flags' | 'askedBefore'> {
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
  const { fresh, force, from = [], fromRelease, hasNewPayload } = request;
  const correction = fresh ? undefined : request.correction;
  const corrected = correction && (await planCorrection(log, correction, request));
  const plan = corrected?.plan ?? planRetry(hasNewPayload ? withPayloadCall(log) : log, request);
  if (plan.refused !== undefined) return { plan, write: {} };
  if (fresh) return { plan, write: { fresh, askedBefore: listAsked(log) } };
  const keep = request.keep || request.repeatCaught;
  const flags = { ...(keep && { keep }), ...(force && { force }), ...(fromRelease !== undefined && { fromRelease }) };
  const run = log.stored.run + 1;
  const cut = plan.tasks[0]?.cut;
  const isOwn = ({ taskId }: PlannedCall) => taskId === log.taskId;
  const calls = { reopen: plan.reopen.filter(isOwn), discard: plan.discard.filter(isOwn) };
  const named = { from: [...from, ...(corrected?.named ?? [])], force: force === true };
  const steps = log.workflow
    ? (await loadWorkflows()).toRetryEntries({ run, calls: log.calls, ...calls, ...named })
    : [];
  const resets = (corrected?.undoSteps ?? []).map((step) => ({ kind: 'reset', step, run }) as const);
  const write = {
    ...(Object.keys(flags).length > 0 && { flags }),
    ...(cut && { cuts: [...(log.journal?.cuts ?? []), { ...cut, run }] }),
    pages: log.family?.writer?.toPages([...steps, ...resets]),
  };
  return { plan, write };
}

/** The signals of the task's waits, and of those in its nested workflows, which are answered through it. */
function listAsked({ signals = [], calls, kind }: TaskLog): readonly string[] {
  const nested = calls.flatMap(({ task }) => (kind === 'workflow' && task?.kind === kind ? listAsked(task) : []));
  return [...nested, ...signals];
}

function withPayloadCall({ taskId, kind, calls }: TaskLog): Family {
  const follow = (call: Call) => (call.dependsOn?.length === 0 ? { ...call, dependsOn: [PAYLOAD.name] } : call);
  return { taskId, kind, calls: kind === 'plain' ? calls : [PAYLOAD, ...calls.map(follow)] };
}

/**
 * A step that the correction starts over counts as undone, so that the work which follows it refuses the retry.
 * `undoSteps` are renamed, dropped or point at another step, so their tasks could not be found again.
 */
async function planCorrection(log: TaskLog, correction: Correction, request: RetryRequest) {
  const { correctCalls, readKeyStep } = await loadWorkflows();
  const { taskId, kind, calls } = log;
  const lost = Object.entries(log.workflow?.steps ?? {}).filter(
    ([name, { undoes }]) => undoes !== undefined && correction.workflow.steps[name]?.undoes !== undoes,
  );
  const undone = new Set(lost.map(([, { undoes }]) => undoes));
  const disowned = calls.filter(({ name }) => undone.has(readKeyStep(name)));
  const { restarted, held } = correctCalls(calls, correction, {
    keep: request.keep === true || request.repeatCaught === true,
  });
  const result = { undoSteps: lost.map(([name]) => name), named: [...disowned, ...restarted].map(({ name }) => name) };
  const unchecked = [...new Set([...restarted, ...disowned.filter(({ undo }) => undo === 'begun')])];
  const undos = planRetry({ taskId, kind, calls: unchecked }, { fresh: true, force: request.force });
  if (undos.refused !== undefined) return { ...result, plan: undos };
  const isRestarted = new Set(restarted);
  const toUndone = (call: Call): Call => (isRestarted.has(call) ? { ...call, undo: 'done', thrown: true } : call);
  const plan = planRetry({ taskId, kind, calls: calls.map(toUndone) }, request);
  if (plan.refused !== undefined) return { ...result, plan };
  const repeated = new Set(
    [...plan.reopen, ...plan.discard].flatMap((call) => (call.renewed && call.taskId === taskId ? call.name : [])),
  );
  const inPlace = held.flatMap(({ name, kind, state }) => (repeated.has(name) ? [] : { taskId, name, kind, state }));
  return { ...result, plan: inPlace.length === 0 ? plan : ({ refused: 'work_in_place', inPlace } as const) };
}
