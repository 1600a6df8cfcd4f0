import type { TaskRequest } from '@reeve/sdk';
import { parseWorkflowName, SPEC_DEFAULTS } from '@reeve/tasks';
import type { AuditDetails } from '@reeve/tasks/audit';

/** Names the work of a task for the audit log. The payload, the arguments and the environment stay out. */
export function summarizeSubmission(request: TaskRequest): AuditDetails {
  const { queue = SPEC_DEFAULTS.queue } = request;
  if (!('handler' in request))
    return { command: 'shell' in request && request.shell ? 'sh' : request.argv?.[0]?.split(/\s/, 1)[0], queue };
  const workflow = parseWorkflowName(request.handler);
  return workflow === undefined ? { handler: request.handler, queue } : { workflow, queue };
}
