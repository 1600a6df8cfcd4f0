import { codeOf, messageOf, toMissingPeer } from '@reeve/base';
import { parseTraceHeaders, SPEC_DEFAULTS, type TraceContext } from '@reeve/tasks/task';

type Api = typeof import('@opentelemetry/api');
type Span = ReturnType<ReturnType<Api['trace']['getTracer']>['startSpan']>;

/** The global in which an application's OpenTelemetry API registers its SDK. */
const REGISTRY = Symbol.for('opentelemetry.js.api.1');
const TRACEPARENT = /^[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})/;
/** Version 1.45 of the conventions has renamed the attribute, and backends still look for the earlier name. */
const SYSTEM = { 'messaging.system.name': 'reeve', 'messaging.system': 'reeve' };

/** Loads the OpenTelemetry API, but only if the application has registered an SDK. */
export function tracing(): Promise<Api> | undefined {
  return REGISTRY in globalThis ? loadApi() : undefined;
}

async function loadApi(): Promise<Api> {
  try {
    return await import('@opentelemetry/api');
  } catch (error) {
    throw toMissingPeer(error, { name: '@opentelemetry/api', user: 'A process that has started OpenTelemetry' });
  }
}

export interface SubmitBatch {
  /** The queue of each task. */
  readonly queues: readonly (string | undefined)[];
}

/** Calls `send` in a producer span, whose context is stored with the tasks. */
export function submitTraced<T extends { readonly taskId: string }>(
  batch: SubmitBatch,
  send: (trace: TraceContext | undefined) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const loading = tracing();
  return loading === undefined ? send(undefined) : loading.then((api) => submitInSpan(api, batch, send));
}

/** Like `submitTraced`, for an emit, whose tasks and queues the caller does not know. */
export async function emitTraced<T>(send: (trace: TraceContext | undefined) => Promise<T>): Promise<T> {
  const [sent] = await submitTraced({ queues: [] }, async (trace) => [{ taskId: '', value: await send(trace) }]);
  return sent?.value as T;
}

async function submitInSpan<T extends { readonly taskId: string }>(
  api: Awaited<NonNullable<ReturnType<typeof tracing>>>,
  { queues }: SubmitBatch,
  send: (trace: TraceContext | undefined) => Promise<readonly T[]>,
): Promise<readonly T[]> {
  const names = new Set(queues.map((queue = SPEC_DEFAULTS.queue) => queue));
  const [queue] = names.size === 1 ? names : [];
  const attributes = {
    ...SYSTEM,
    'messaging.operation.name': 'submit',
    'messaging.operation.type': 'send',
    ...(queue !== undefined && { 'messaging.destination.name': queue }),
    ...(queues.length > 1 && { 'messaging.batch.message_count': queues.length }),
  };
  const name = queue === undefined ? 'submit' : `submit ${queue}`;
  const span = api.trace.getTracer('reeve').startSpan(name, { kind: api.SpanKind.PRODUCER, attributes });
  try {
    const tasks = await send(toTraceContext(span));
    if (queues.length === 1) span.setAttribute('messaging.message.id', tasks[0]?.taskId ?? '');
    return tasks;
  } catch (error) {
    markFailed(api, span, { code: codeOf(error) ?? '_OTHER', message: messageOf(error) });
    throw error;
  } finally {
    span.end();
  }
}

export interface TracedAttempt {
  readonly taskId: string;
  readonly queue: string;
  readonly attempt: number;
  readonly workerId: string;
  readonly handler: string;
  readonly schedule?: string | undefined;
  readonly trace?: TraceContext | undefined;
}

export interface AttemptSpan {
  /** Runs `work` with the span active. */
  readonly run: (work: () => void) => void;
  readonly end: (error: { readonly code: string; readonly message: string } | undefined) => void;
}

/** Starts the span of an attempt, which links to the submit span and may also be its child. */
export function startAttempt(api: Api, about: TracedAttempt): AttemptSpan {
  const attributes = {
    ...SYSTEM,
    'messaging.operation.name': 'run',
    'messaging.operation.type': 'process',
    'messaging.destination.name': about.queue,
    'messaging.message.id': about.taskId,
    'reeve.handler': about.handler,
    'reeve.attempt': about.attempt,
    'reeve.worker.id': about.workerId,
    ...(about.schedule !== undefined && { 'reeve.schedule': about.schedule }),
  };
  const submit = parseTraceContext(api, about.trace);
  const isChild = submit !== undefined && about.trace?.as === 'child';
  const links = submit === undefined ? [] : [{ context: submit }];
  const parent = isChild ? api.trace.setSpanContext(api.ROOT_CONTEXT, submit) : api.ROOT_CONTEXT;
  const options = { kind: api.SpanKind.CONSUMER, attributes, links };
  const span = api.trace.getTracer('reeve').startSpan(`run ${about.queue}`, options, parent);
  return {
    run: (work) => api.context.with(api.trace.setSpan(api.ROOT_CONTEXT, span), work),
    end: (error) => {
      if (error !== undefined) markFailed(api, span, error);
      span.end();
    },
  };
}

function markFailed(
  api: Api,
  span: Span,
  { code, message }: { readonly code: string; readonly message: string },
): void {
  span.setAttribute('error.type', code);
  span.setStatus({ code: api.SpanStatusCode.ERROR, message });
}

function toTraceContext(span: Span): TraceContext | undefined {
  const { traceId, spanId, traceFlags, traceState } = span.spanContext();
  const flags = traceFlags.toString(16).padStart(2, '0');
  return parseTraceHeaders(`00-${traceId}-${spanId}-${flags}`.toLowerCase(), traceState?.serialize());
}

/** Parses a task's stored trace context. Returns undefined if it is missing or invalid. */
function parseTraceContext(api: Api, trace: TraceContext | undefined) {
  const [, traceId, spanId, flags] = TRACEPARENT.exec(trace?.traceparent ?? '') ?? [];
  if (traceId === undefined || spanId === undefined) return undefined;
  const traceState = trace?.tracestate === undefined ? {} : { traceState: api.createTraceState(trace.tracestate) };
  const context = { traceId, spanId, traceFlags: Number.parseInt(flags ?? '0', 16), isRemote: true, ...traceState };
  return api.isSpanContextValid(context) ? context : undefined;
}
