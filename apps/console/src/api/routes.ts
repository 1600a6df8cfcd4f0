import { TURN_ROUTES } from '../remote-workers/turn-routes.ts';
import { CHANGE_ROUTES } from './change-routes.ts';
import { HANDLER_ROUTES } from './handler-routes.ts';
import { HOST_ROUTES } from './host-routes.ts';
import { KEY_ROUTES } from './key-routes.ts';
import { LOG_ROUTES } from './log-routes.ts';
import { OTHER_ROUTES } from './other-routes.ts';
import { QUEUE_ROUTES } from './queue-routes.ts';
import type { ApiRoute } from './route.ts';
import { SCHEDULE_ROUTES } from './schedule-routes.ts';
import { TASK_ROUTES } from './task-routes.ts';
import { TOKEN_ROUTES } from './token-routes.ts';
import { WORKFLOW_ROUTES } from './workflow-routes.ts';

/** All operations except sessions, server-sent events and the OpenAPI document. */
export const ROUTES: readonly ApiRoute[] = [
  ...OTHER_ROUTES,
  ...SCHEDULE_ROUTES,
  ...QUEUE_ROUTES,
  ...KEY_ROUTES,
  ...HANDLER_ROUTES,
  ...HOST_ROUTES,
  ...TASK_ROUTES,
  ...WORKFLOW_ROUTES,
  ...LOG_ROUTES,
  ...CHANGE_ROUTES,
  ...TOKEN_ROUTES,
  ...TURN_ROUTES,
];
