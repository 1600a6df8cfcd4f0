import type { StepFact } from '../../task-store/index.ts';
import type { ScheduleTick, Shard, TaskId, TraceContext } from '../../tasks/index.ts';
import type { ReeveFacts } from '../reeve-error.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';
import type { Placed } from '../submit/unique-submitter.ts';
export type ChildMark = {
    readonly nth: number;
} | {
    readonly key: string;
};
export type ChildRequest = {
    readonly do: "submit";
    readonly task: HandlerRequest;
    readonly mark?: ChildMark | undefined;
    readonly trace?: TraceContext | undefined;
    readonly attached?: boolean | undefined;
} | {
    readonly do: "submit_step";
    readonly task: TaskRequest;
    readonly mark: ChildMark;
    readonly schedule?: ScheduleTick;
    readonly attached?: boolean;
    readonly cleanUp?: true;
    readonly ifTaken?: "refuse";
    readonly ignoresQuota?: boolean;
    readonly shard?: Shard;
    readonly isUnwanted?: () => boolean;
} | {
    readonly do: "find_joined";
    readonly taskId: TaskId;
    readonly childId: TaskId;
} | {
    readonly do: "add_step_fact";
    readonly step: string;
    readonly fact: StepFact;
} | {
    readonly do: "list_step_facts";
    readonly taskId: TaskId;
    readonly step: string;
} | {
    readonly do: "read_waits";
    readonly taskId: TaskId;
} | {
    readonly do: "count_runs";
    readonly taskId: TaskId;
} | {
    readonly do: "list_hosts";
    readonly task: TaskRequest;
} | {
    readonly do: "finished";
    readonly taskId: TaskId;
    readonly how: ChildPlacement["how"];
} | {
    readonly do: "describe" | "start";
    readonly taskId: TaskId;
} | {
    readonly do: "resume_step";
    readonly taskId: TaskId;
} | {
    readonly do: "retry";
    readonly taskId: TaskId;
    readonly by?: string;
    readonly fresh?: boolean;
} | {
    readonly do: "cancel";
    readonly taskId: TaskId;
    readonly by?: string;
    readonly reason?: string;
    readonly force?: boolean;
    readonly cascade?: boolean;
    readonly canceller?: "parent";
};
export interface BroadcastHosts {
    readonly hosts: readonly string[];
    readonly skipped: readonly string[];
}
export interface ChildPlacement extends Placed {
    readonly isUnrecorded?: true;
}
export type ChildAnswer = {
    readonly kind: "done";
    readonly value?: unknown;
} | {
    readonly kind: "failed";
    readonly facts: ReeveFacts;
    readonly message: string;
};
