/* The messages between a release check and the process that has loaded the new code. Each side sends them in lists. */
import type { CheckedTask, ChildState, LoadedRelease, Verdict } from '@reeve/durable/release-check';
import type { ReplayReport } from '@reeve/durable/release-check/release-report';
import type { TaskId } from '@reeve/tasks';

/** The pipe whose end makes the process kill itself. */
export const CHECK_LEASE_DESCRIPTOR = 4;

export interface CheckSettings {
  readonly modules: readonly string[];
  readonly timeoutMs: number;
  /** How often the process shows that its event loop is running. */
  readonly heartbeatMs: number;
}

export type ToChecker =
  | { readonly kind: 'check'; readonly task: CheckedTask }
  | { readonly kind: 'child'; readonly call: number; readonly child: ChildState }
  | { readonly kind: 'stop' };

export type FromChecker =
  | { readonly kind: 'loaded'; readonly release: LoadedRelease }
  | { readonly kind: 'unloadable'; readonly message: string }
  | { readonly kind: 'heartbeat' }
  | { readonly kind: 'failed'; readonly taskId: TaskId; readonly message: string }
  | { readonly kind: 'read_child'; readonly call: number; readonly taskId: TaskId }
  | { readonly kind: 'verdict'; readonly taskId: TaskId; readonly verdict: Verdict };

/** The messages of `reeve tasks replay`, which are sent singly. */
export type ToReplay =
  | {
      readonly kind: 'replay';
      readonly modules: readonly string[];
      readonly task: CheckedTask;
      readonly runsSteps: boolean;
    }
  | Extract<ToChecker, { kind: 'child' }>;

export type FromReplay =
  | { readonly kind: 'report'; readonly report: ReplayReport }
  | Extract<FromChecker, { kind: 'unloadable' | 'read_child' }>;

/** Returns a function that sends the messages of one turn of the event loop together. */
export function batchMessages<Message>(send: (messages: readonly Message[]) => void): (message: Message) => void {
  const messages: Message[] = [];
  return (message) => {
    if (messages.push(message) === 1) setImmediate(() => send(messages.splice(0)));
  };
}
