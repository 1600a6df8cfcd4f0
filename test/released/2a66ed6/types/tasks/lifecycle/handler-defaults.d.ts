import { type DefaultableOption, type TaskSpec } from '../records/task.ts';
export type AttemptOptions = {
    readonly [Name in DefaultableOption]?: number | undefined;
} & Pick<TaskSpec, "retainMs">;
export declare function listExplicitOptions(options: AttemptOptions): readonly DefaultableOption[];
export declare function readAttemptOptions({ retry, timeoutMs, explicit }: TaskSpec): AttemptOptions;
export declare function applyHandlerDefaults(spec: TaskSpec, defaults: AttemptOptions): TaskSpec;
