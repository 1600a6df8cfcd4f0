import type { TaskId, TaskStatus } from '../../tasks/index.ts';
import { ReeveError } from '../reeve-error.ts';
export declare function unwrapResult(taskId: TaskId, status: TaskStatus): unknown;
export declare function unknownTaskError(taskId: TaskId): ReeveError;
