import type { TaskError } from '../tasks/index.ts';
export interface Cause {
    readonly id: string;
    readonly code: string;
    readonly message: string;
}
export declare function toCause({ code, message }: Pick<TaskError, "code" | "message">): Cause;
export declare function asWorded(cause: Cause, { message }: Pick<TaskError, "message">): Cause;
