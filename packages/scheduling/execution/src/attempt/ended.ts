/** The reason of the internal signals that every durable attempt aborts. The default reason captures a stack each time. */
export const ENDED = new DOMException('This operation was aborted', 'AbortError');
