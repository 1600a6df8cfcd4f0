import { TURN_ROUTES } from '../../remote-workers/turn-routes.ts';
import type { ApiRoute } from '../route.ts';
import { AUDIT_ROUTE } from './audit.ts';
import { BREAKER_ROUTES } from './breakers.ts';
import { CLUSTER_ROUTES } from './cluster.ts';
import { KEY_ROUTES } from './concurrency-keys.ts';
import { FLEET_ROUTES } from './fleets.ts';
import { HANDLER_ROUTES } from './handlers.ts';
import { HOST_ROUTES } from './hosts.ts';
import { PEOPLE_ROUTES } from './people.ts';
import { QUEUE_ROUTES } from './queues.ts';
import { RATE_ROUTES } from './rates.ts';
import { SCHEDULE_ROUTES } from './schedules.ts';
import { STATISTICS_ROUTES } from './statistics.ts';
import { SUBSCRIPTION_ROUTES } from './subscriptions.ts';
import { CHANGE_ROUTES } from './tasks/bulk-change.ts';
import { LOG_ROUTES } from './tasks/logs.ts';
import { TASK_STEP_ROUTES } from './tasks/task-steps.ts';
import { TASK_STREAM_ROUTE } from './tasks/task-stream.ts';
import { TASK_TOKEN_ROUTE } from './tasks/task-tokens.ts';
import { TASK_VIEW_ROUTES } from './tasks/task-views.ts';
import { TASK_ROUTES } from './tasks/tasks.ts';
import { TOKEN_ROUTES } from './tokens.ts';
import { WEIGHT_ROUTES } from './weights.ts';
import { WORKFLOW_ROUTES } from './workflows.ts';

/** All operations except those of task tokens, sessions, the cluster's events and the OpenAPI document. */
export const ROUTES: readonly ApiRoute[] = [
  ...CLUSTER_ROUTES,
  ...STATISTICS_ROUTES,
  ...FLEET_ROUTES,
  ...SCHEDULE_ROUTES,
  ...QUEUE_ROUTES,
  ...KEY_ROUTES,
  ...RATE_ROUTES,
  ...BREAKER_ROUTES,
  ...HANDLER_ROUTES,
  ...SUBSCRIPTION_ROUTES,
  ...WEIGHT_ROUTES,
  ...HOST_ROUTES,
  ...TASK_ROUTES,
  ...TASK_STEP_ROUTES,
  ...TASK_VIEW_ROUTES,
  ...WORKFLOW_ROUTES,
  ...LOG_ROUTES,
  TASK_STREAM_ROUTE,
  TASK_TOKEN_ROUTE,
  ...CHANGE_ROUTES,
  ...TOKEN_ROUTES,
  ...PEOPLE_ROUTES,
  AUDIT_ROUTE,
  ...TURN_ROUTES,
];

/** What applications and HTTP workers need. A new operation stays off the public port until it is listed here. */
const OPERATIONS: ReadonlySet<string> = new Set([
  ...['submitTask', 'submitTasks', 'putTask', 'getTask', 'findTask', 'getTaskValue', 'listTaskSteps'],
  ...['streamTask', 'signalTask', 'cancelTask', 'retryTask', 'createTaskToken', 'emitEvent'],
]);

/** Whether the port with the API alone serves a route. */
export function isPublicRoute({ operationId, may }: ApiRoute): boolean {
  return may === 'work' || OPERATIONS.has(operationId);
}
