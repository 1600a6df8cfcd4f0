import type { ScheduleTick, TaskId, TraceContext } from '@reeve/tasks';
import type { ReeveFacts } from '../reeve-error.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';
import type { Placed } from '../submit/unique-submitter.ts';

/** Which child of its parent a task is: the nth that is submitted, or the one with this key. */
export type ChildMark = { readonly nth: number } | { readonly key: string };

/** What a handler asks of its worker about its children: data alone, as it may come from another process. */
export type ChildRequest =
  /** Without a mark the request names an id. */
  | {
      readonly do: 'submit';
      readonly task: HandlerRequest;
      readonly mark?: ChildMark;
      readonly trace?: TraceContext;
    }
  /** A step of a workflow: it may be a command. */
  | {
      readonly do: 'submit_step';
      readonly task: TaskRequest;
      readonly mark: ChildMark;
      readonly schedule?: ScheduleTick;
    }
  | { readonly do: 'finished'; readonly taskId: TaskId; readonly how: ChildPlacement['how'] }
  | { readonly do: 'describe' | 'start'; readonly taskId: TaskId }
  | { readonly do: 'retry'; readonly taskId: TaskId; readonly by?: string }
  | { readonly do: 'cancel'; readonly taskId: TaskId; readonly by?: string; readonly reason?: string };

/** What a submitted child came to, as for any other task. */
export type ChildPlacement = Placed;

/** What comes of a request: a value, none where there is nothing to say; or what the SDK would reject with. */
export type ChildAnswer =
  | { readonly kind: 'done'; readonly value?: unknown }
  | { readonly kind: 'failed'; readonly facts: ReeveFacts; readonly message: string };
