import type { TraceContext } from './task-spec.ts';

/** A version after 00 may append fields. */
const TRACEPARENT =
  /^(?:00(?=.{53}$)|(?!00|ff)[0-9a-f]{2})(-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2})(?:-|$)/;
const STATE_ENTRY = /^[^=]+=[^=]+$/;
const PRINTABLE = /^[ -~]+$/;
/** As many as W3C Trace Context asks every system to pass on. */
const STATE_CHARACTERS_MAX = 512;

/**
 * Returns what a task stores of the headers of W3C Trace Context. As that standard requires, an invalid `traceparent`
 * is ignored, and a long `tracestate` loses whole entries from its end.
 */
export function parseTraceHeaders(traceparent: unknown, tracestate: unknown): TraceContext | undefined {
  const fields = typeof traceparent === 'string' ? TRACEPARENT.exec(traceparent)?.[1] : undefined;
  if (fields === undefined) return undefined;
  const state = (typeof tracestate === 'string' ? tracestate.split(',') : [])
    .map((entry) => entry.trim())
    .filter((entry) => STATE_ENTRY.test(entry) && PRINTABLE.test(entry))
    .join(',');
  const kept = state.slice(0, Math.max(0, `${state},`.lastIndexOf(',', STATE_CHARACTERS_MAX)));
  return { traceparent: `00${fields}`, ...(kept !== '' && { tracestate: kept }) };
}
