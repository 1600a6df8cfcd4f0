import type { ReplayPosition } from '../records/task.ts';

/** Maximum size of a chunk or a published state as JSON. */
export const STREAM_VALUE_BYTES_MAX = 64 * 1024;

/** Maximum size of the valid chunks of a task as JSON. */
export const STREAM_BYTES_MAX = 4 * 1024 * 1024;

export { isSignalName as isStreamName, SIGNAL_NAME_RULE as STREAM_NAME_RULE } from '../durable/journal.ts';

/** A change of a task's streams. A write whose `serial` is already stored is a repetition, and is skipped. */
export type StreamWrite =
  /** Comes first in each attempt. Voids all chunks, unless they have the same `owner` or the task has restarted. */
  | { readonly kind: 'begin'; readonly owner?: string | undefined; readonly restarts?: number | undefined }
  /** Voids the chunks of a step, which is about to run. */
  | { readonly kind: 'step'; readonly step: string }
  | {
      readonly kind: 'chunk';
      readonly stream: string;
      readonly step?: string | undefined;
      readonly json: string;
      readonly serial?: number;
    }
  | {
      readonly kind: 'publish';
      readonly json: string;
      readonly replay?: ReplayPosition | undefined;
      /** With `replay`: whether no call had failed yet, so that a manual retry passes this position again. */
      readonly isKept?: boolean | undefined;
      /** With `replay`: whether the attempt has executed a step, and so has left the recorded path. */
      readonly isNew?: boolean | undefined;
      readonly serial?: number;
    };

/** Why an attempt can write no more. It fails with this error, because writes that were accepted are lost. */
export interface StreamFailure {
  readonly code: 'stream_invalid' | 'stream_limit' | 'stream_refused' | 'attempt_over';
  readonly message: string;
}

/** The call lets the browser bundle drop this. A bundler keeps any template that has a variable. */
export const STREAM_LIMIT: StreamFailure = /* @__PURE__ */ (() => ({
  code: 'stream_limit',
  message: `The task's streams exceed the limit of ${STREAM_BYTES_MAX} bytes. Write less, or return context.restart() from a durable handler.`,
}))();

export const STREAM_TAKEN: StreamFailure = {
  code: 'attempt_over',
  message: 'The stream was not written: this attempt no longer owns the task',
};

/** An upper bound of the UTF-16 code units that a write adds to a queue or to the stored streams. */
export function weighWrite(write: StreamWrite): number {
  const names = write.kind === 'chunk' ? write.stream.length + (write.step?.length ?? 0) : 0;
  return 64 + names + ('json' in write ? write.json.length : 0);
}
