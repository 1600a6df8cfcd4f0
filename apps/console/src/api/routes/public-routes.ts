import type { ApiRoute } from '../route.ts';

/** What applications and HTTP workers need. A new operation stays off the public port until it is listed here. */
const OPERATIONS: ReadonlySet<string> = new Set([
  ...['submitTask', 'submitTasks', 'putTask', 'getTask', 'findTask', 'getTaskValue', 'listTaskSteps'],
  ...['streamTask', 'signalTask', 'cancelTask', 'retryTask', 'createTaskToken', 'emitEvent'],
]);

/** Whether the port with the API alone serves a route. */
export function isPublicRoute({ operationId, may }: ApiRoute): boolean {
  return may === 'work' || OPERATIONS.has(operationId);
}
