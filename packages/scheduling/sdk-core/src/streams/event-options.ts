import { isStreamName, parseEventId, STREAM_NAME_RULE, type StreamCursor } from '@reeve/tasks';
import { takeOptions } from '../options/known-options.ts';
import { invalidArgument, quoteValue, requireBoolean } from '../submit/argument-checks.ts';
import type { StateEventOptions } from './stream-types.ts';

/** Checks the names of a reader's options, and copies them. @throws ReeveError `invalid_argument` */
export function takeEventOptions(options: StateEventOptions | undefined): StateEventOptions {
  return takeOptions(options, 'a stream reader', ['after', 'streams', 'waits', 'state']);
}

/** Validates the options of a reader, and returns its position. @throws ReeveError `invalid_argument` */
export function checkEventOptions(options: StateEventOptions): StreamCursor {
  checkNames(options.streams ?? []);
  requireBoolean(options.waits, 'waits');
  requireBoolean(options.state, 'state');
  return toCursor(options.after || '0');
}

function toCursor(after: unknown): StreamCursor {
  const cursor = typeof after === 'string' ? parseEventId(after) : undefined;
  if (cursor !== undefined) return cursor;
  const message = `Invalid event id ${quoteValue(after)}: expected the id of an earlier event, such as "4294967310-17".`;
  throw invalidArgument(message);
}

function checkNames(names: readonly unknown[]): void {
  if (!Array.isArray(names)) {
    throw invalidArgument(`\`streams\` must be an array of names; got ${quoteValue(names)}.`);
  }
  for (const name of names) {
    const message = `Invalid stream name ${quoteValue(name)}: expected ${STREAM_NAME_RULE}.`;
    if (!isStreamName(name)) throw invalidArgument(message);
  }
}
