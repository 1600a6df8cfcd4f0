/*
 * A copy of the OpenTelemetry API ignores a tracer that was registered through an older minor version. The dependency is
 * therefore pinned to 1.1.0, the oldest version with everything below: do not upgrade it.
 *
 * That version is CommonJS. In the bundle, a dynamic import of it has no named exports, so this module is imported instead.
 */
export {
  context,
  createTraceState,
  isSpanContextValid,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from '@opentelemetry/api';
