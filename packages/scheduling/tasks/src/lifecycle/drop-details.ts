import type { TaskError } from '../records/task-status.ts';
import type { Completion } from './retry.ts';

const DROPPED_LOG = '[The output and the earlier attempts were dropped, because the coordinator was full.]\n';
const DROPPED_MESSAGE = "The message was dropped, because the coordinator was full. See the worker's log.";
/** With this much JSON for its message, a retry record is one that a full coordinator never refuses. */
const MESSAGE_LENGTH_MAX = 300;

/**
 * Returns a completion without what only people read: the output, the earlier attempts, and most of an error that will be
 * retried. A result and a final error stay whole, because programs act on them.
 */
export function dropDetails(completion: Completion): Completion {
  if (completion.kind === 'final') {
    const { log, logSegments: _segments, history, ...status } = completion.status;
    return { ...completion, status: { ...status, ...((log ?? history) !== undefined && { log: DROPPED_LOG }) } };
  }
  const {
    log: _log,
    logSegments: _segments,
    logged: _logged,
    history: _history,
    lastError,
    ...rest
  } = completion.record;
  return { ...completion, record: { ...rest, log: DROPPED_LOG, ...(lastError && { lastError: shorten(lastError) }) } };
}

/** A cut message could end within an encrypted text, or within a sensitive value that its mask would then miss. */
function shorten({ code, message }: TaskError): TaskError {
  return { code, message: JSON.stringify(message).length > MESSAGE_LENGTH_MAX ? DROPPED_MESSAGE : message };
}
