/**
 * A workflow runs as a task whose handler is this prefix plus its name, so that lists, groups and pauses can tell
 * workflows apart.
 */
const PREFIX = 'workflow:';

/** Returns the handler name for a workflow's task. */
export function workflowHandler(workflow: string): string {
  return `${PREFIX}${workflow}`;
}

/** Returns the workflow name in a handler name, or undefined for an ordinary handler. */
export function parseWorkflowName(handler: string): string | undefined {
  return handler.startsWith(PREFIX) ? handler.slice(PREFIX.length) : undefined;
}
