import { isRecord } from '@reeve/base';
import { classifyWork, isWorkflow, type Work } from '@reeve/tasks';
import { inheritVersions, toComparable, WorkflowError, withVersions } from '@reeve/workflows/version';
import { invalid } from '../submit/argument-checks.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';

/**
 * Sets the `version` of a workflow that is submitted like a handler. Do not call it for the step of a stored run, which
 * keeps its rules.
 *
 * @throws ReeveError `invalid_task`
 */
export function withWorkflowVersion<Request extends TaskRequest>(request: Request): Request {
  const found = classifyWork((request ?? {}) as HandlerRequest);
  if (found.kind !== 'workflow' || found.fanOut !== undefined) return request;
  const run = (request as HandlerRequest).payload as { readonly workflow: unknown };
  try {
    return { ...request, payload: { ...run, workflow: withVersions(run.workflow) } };
  } catch (error) {
    const problem = error instanceof WorkflowError ? error.message : 'Its definition is malformed.';
    throw invalid(`Invalid workflow ${found.name.slice(0, 200)}. ${problem}`);
  }
}

/** Evens out a `version` that changes no step, because a stored workflow may lack the one that its repeated submit gets. */
export function toComparableWork(work: Work): Work {
  if (work.kind !== 'handler' || !isWorkflow({ work })) return work;
  const run = work.payload as { readonly workflow: unknown };
  try {
    return { ...work, payload: { ...run, workflow: toComparable(run.workflow) } };
  } catch {
    return work;
  }
}

/** Gives the payload of a resumed step the versions that its computed definition got when it was submitted. */
export function withStoredVersions(payload: unknown, work: Work): unknown {
  const stored = work.kind === 'handler' && isRecord(work.payload) ? work.payload.workflow : undefined;
  if (!isRecord(payload) || !isRecord(stored) || stored.version === undefined) return payload;
  return { ...payload, workflow: inheritVersions(payload.workflow, stored) };
}
