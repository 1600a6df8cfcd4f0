import { APPLICATION_VALUES, STORED_FORMS } from '@reeve/base/values';
import { checkTakenTask } from './submitter.ts';
import { takeRequest } from './take-request.ts';
import type { TaskRequest } from './task-request.ts';

/** Validates a task as a submit would, without a connection. @throws ReeveError `invalid_task` */
export function checkTask(request: TaskRequest): void {
  checkTakenTask(takeRequest(request, APPLICATION_VALUES));
}

/** Like `checkTask`, for a request whose payload is a stored form. */
export function checkStoredTask(request: TaskRequest): void {
  checkTakenTask(takeRequest(request, STORED_FORMS));
}
