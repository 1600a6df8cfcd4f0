import type { ChunkEvent, OpenWait, Outcome, ResetEvent } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';

/** An event of one stream. */
export type StreamEvent<Value = unknown> = ChunkEvent<Value> | ResetEvent;

/** The latest published state. Every reader gets it, also one that resumes. It is null if a fresh retry has removed it. */
export interface PublishedEvent {
  readonly type: 'published';
  readonly id: string;
  readonly value: unknown;
}

/** The last event of a task. It is meant for end users, so it has neither the error's message nor its stack. */
export interface FinishedEvent<Result = unknown> {
  readonly type: 'finished';
  readonly id: string;
  readonly outcome: Outcome;
  readonly result?: Result;
  readonly error?: { readonly code: string };
  /** For a reader with `state: true`, in milliseconds since the epoch. */
  readonly finishedAt?: number;
}

/** The open signal waits of a task. A reader with `waits: true` gets the current list first, and then each change. */
export interface WaitsEvent {
  readonly type: 'waits';
  readonly id: string;
  readonly waits: readonly OpenWait[];
}

/** Whether an unfinished task is waiting or running. A reader with `state: true` gets it after the backlog, and then each change. */
export interface StateEvent {
  readonly type: 'state';
  readonly id: string;
  readonly state: 'waiting' | 'running';
}

/** Any event of a task, including those that a reader has to ask for. */
export type FollowedEvent<Result = unknown> = TaskEvent<Result> | WaitsEvent | StateEvent;

/** An event of any stream of a task, its published state, or its outcome. */
export type TaskEvent<Result = unknown> = StreamEvent | PublishedEvent | FinishedEvent<Result>;

/** Options for reading streams. By default there is no timeout. */
export interface StreamOptions extends CallOptions {
  /** Resumes behind the event with this id. Default: from the start. */
  readonly after?: string | undefined;
}

/** Options for reading the events of a task. */
export interface TaskEventOptions extends StreamOptions {
  /** The names of the streams to include. Default: all. */
  readonly streams?: readonly string[] | undefined;
}

/** Options for reading the events of a task, with or without its open waits. */
export interface WaitEventOptions extends TaskEventOptions {
  /** Adds `waits` events. */
  readonly waits?: boolean | undefined;
}

/** Options for reading the events of a task, with or without its state. */
export interface StateEventOptions extends WaitEventOptions {
  /** Adds `state` events. */
  readonly state?: boolean | undefined;
}

/** A Fetch API `Request`, or a request of Node.js, Express or Fastify. */
export interface StreamRequest {
  readonly headers: { get(name: string): string | null } | Readonly<Record<string, string | string[] | undefined>>;
  /** Its query parameter `lastEventId` applies if the header `Last-Event-ID` is absent. It can also ask for `state`. */
  readonly url?: string | undefined;
}
