import { TRACE_CHARACTERS_MAX, type TraceContext } from '@reeve/tasks';

/** A symbol, because it must survive the copies that a submit makes of its request, and is no option. */
const CALLER_TRACE = Symbol('trace of the caller');
const TRACEPARENT = /^00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}$/;

/** Gives a task the span in the W3C headers of an HTTP request. As that standard requires, an invalid one is ignored. */
export function withCallerTrace<Request extends object>(
  request: Request,
  { traceparent, tracestate }: Readonly<Record<string, unknown>>,
): Request {
  if (typeof traceparent !== 'string' || !TRACEPARENT.test(traceparent)) return request;
  const hasState =
    typeof tracestate === 'string' &&
    tracestate !== '' &&
    traceparent.length + tracestate.length <= TRACE_CHARACTERS_MAX;
  return { ...request, [CALLER_TRACE]: { traceparent, ...(hasState && { tracestate }) } };
}

export function findCallerTrace(request: object): TraceContext | undefined {
  return (request as { readonly [CALLER_TRACE]?: TraceContext })[CALLER_TRACE];
}
