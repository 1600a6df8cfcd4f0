import { parseTraceHeaders, type TraceContext } from '@reeve/tasks';

/** A symbol, because it must survive the copies that a submit makes of its request, and is no option. */
const CALLER_TRACE = Symbol('trace of the caller');

/** Gives a task the span in the W3C headers of an HTTP request. As that standard requires, an invalid one is ignored. */
export function withCallerTrace<Request extends object>(
  request: Request,
  { traceparent, tracestate }: Readonly<Record<string, unknown>>,
): Request {
  const trace = parseTraceHeaders(traceparent, tracestate);
  return trace === undefined ? request : { ...request, [CALLER_TRACE]: trace };
}

export function findCallerTrace(request: object): TraceContext | undefined {
  return (request as { readonly [CALLER_TRACE]?: TraceContext })[CALLER_TRACE];
}
