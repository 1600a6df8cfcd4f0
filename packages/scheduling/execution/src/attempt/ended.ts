/** A shared abort reason for internal signals, because `abort()` without one captures a stack each time. */
export const ENDED = new DOMException('This operation was aborted', 'AbortError');
