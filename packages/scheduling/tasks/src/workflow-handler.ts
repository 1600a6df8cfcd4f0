/** A workflow is a task. Its handler is this and the name of the workflow: so lists, groups and pauses tell them apart. */
const PREFIX = 'workflow:';

/** The handler of the task that a workflow is. */
export function workflowHandler(workflow: string): string {
  return `${PREFIX}${workflow}`;
}

/** The workflow that a task with this handler is; undefined for all others. */
export function parseWorkflowName(handler: string): string | undefined {
  return handler.startsWith(PREFIX) ? handler.slice(PREFIX.length) : undefined;
}
