import type { Outcome, ResourceAmounts, Tags } from '../../tasks/index.ts';
import type { UniqueOptions } from '../submit/unique-options.ts';
export type Duration = number | string;
export interface DebounceOptions {
    readonly key: string;
    readonly wait: Duration;
    readonly maxWait?: Duration;
}
export interface TaskOptions {
    readonly id?: string;
    readonly queue?: string;
    readonly priority?: number;
    readonly fairnessKey?: string;
    readonly delayMs?: number;
    readonly runAt?: Date | number | string;
    readonly timeoutMs?: number;
    readonly retain?: Duration | {
        readonly [Name in Outcome]?: Duration;
    };
    readonly startWithinMs?: number;
    readonly deadlineMs?: number;
    readonly retries?: number;
    readonly backoffMs?: number;
    readonly backoffMaxMs?: number;
    readonly repeat?: "repeatable" | "once";
    readonly keys?: readonly string[];
    readonly cost?: Readonly<Record<string, number>>;
    readonly unique?: UniqueOptions | string;
    readonly debounce?: DebounceOptions;
    readonly on?: Readonly<Record<string, string>>;
    readonly memoryMb?: number;
    readonly needs?: ResourceAmounts;
    readonly shards?: number;
    readonly shard?: {
        readonly index: number;
        readonly count: number;
    };
    readonly eachHost?: boolean;
    readonly parallel?: number;
    readonly tags?: Tags;
    readonly notify?: string;
    readonly retryOf?: string;
    readonly trace?: "link" | "child";
}
export interface TaskOptionAliases {
    readonly delay?: Duration;
    readonly timeout?: Duration;
    readonly startWithin?: Duration;
    readonly deadline?: Duration;
    readonly backoff?: Duration;
    readonly backoffMax?: Duration;
    readonly once?: boolean;
    readonly memory?: number | string;
}
export interface SubmitOptions extends TaskOptions, TaskOptionAliases {
}
export type HandlerDefaults = Omit<SubmitOptions, "id" | "runAt" | "retryOf" | "shard">;
export type SubmitOnlyOption = "id" | "delayMs" | "delay" | "runAt" | "retryOf" | "shard" | "trace";
export type RetryOption = "retries" | "backoffMs" | "backoff" | "backoffMaxMs" | "backoffMax" | "repeat" | "once";
export interface HostResults<Result = unknown> {
    readonly [host: string]: {
        readonly outcome: "succeeded" | "skipped";
        readonly taskId?: string;
        readonly result?: Result;
    };
}
