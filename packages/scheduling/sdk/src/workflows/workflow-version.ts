import { classifyWork } from '@reeve/tasks';
import { WorkflowError, withVersions } from '@reeve/workflows/version';
import { invalid } from '../submit/invalid-task.ts';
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
