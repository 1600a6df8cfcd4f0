import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import type { TaskRequest } from '@reeve/sdk';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import * as z from 'zod';
import type { Caller } from '../auth/caller.ts';
import type { Right } from '../auth/rights.ts';
import type { ConsoleState } from '../console-state.ts';

/** An authenticated request. */
export interface RequestContext<Query = unknown, Body = unknown> {
  readonly state: ConsoleState;
  readonly caller: Caller;
  readonly operationId: string;
  /** The route, such as `GET /tasks/{id}`. */
  readonly call: string;
  readonly params: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly body: Body;
  readonly headers: IncomingHttpHeaders;
  /** Value of the `Idempotency-Key` header. */
  readonly idempotencyKey: string | undefined;
  /** `recent` allows a read shared with other requests. */
  readonly freshness: 'now' | 'recent';
  /** Fires when the client disconnects. */
  readonly signal: AbortSignal;
  /** Called for each task that is authorized, for the audit log. The steps of a workflow have a depth above 0. */
  readonly onSubmit?: (request: TaskRequest, depth: number) => void;
  /**
   * Called when an earlier request has made the change or created the task, so this one gets no audit entry. `index`
   * names one of the submitted tasks. Default: the first.
   */
  readonly onReplay?: (index?: number) => void;
  /** Checks the credentials again. @throws ApiError if they have ended */
  readonly authenticate: () => Promise<unknown>;
  /** Runs a long wait without counting against the caller's concurrency limit. */
  readonly whileWaiting: <T>(wait: (stopping: AbortSignal) => Promise<T>) => Promise<T>;
}

/** A streamed plain-text response. */
export class TextResponse {
  readonly headers: Readonly<Record<string, string | number>>;
  readonly parts: AsyncIterable<Uint8Array>;

  constructor(headers: TextResponse['headers'], parts: TextResponse['parts']) {
    this.headers = headers;
    this.parts = parts;
  }
}

/** The response when the resource to create already exists. */
export class ExistingResponse {
  readonly response: object;

  constructor(response: object) {
    this.response = response;
  }
}

/** One operation. The same definition validates requests and generates the OpenAPI document. */
export interface RouteDescription {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Path below `/api/v1`, with `{name}` parameters. */
  readonly path: string;
  readonly operationId: string;
  readonly summary: string;
  readonly description?: string;
  readonly query: z.ZodObject;
  /** Request headers specific to this route, with their descriptions. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: z.ZodType | undefined;
  readonly response: z.ZodType;
  /** Schema of each line, for a route that can respond with JSON lines. */
  readonly lineResponse?: z.ZodType;
  /** Media type of a response that is not JSON. */
  readonly contentType?: 'text/plain' | 'text/event-stream';
  /** Success status. Default: 200. */
  readonly status?: number;
  /** Status for a `ExistingResponse`. */
  readonly statusIfFound?: number;
}

/** An operation for API keys and sessions. */
export interface ApiRoute extends RouteDescription {
  readonly may: Right;
  /** Set when the route enforces queue restrictions itself. Other routes reject restricted API keys. */
  readonly enforcesQueues?: boolean;
  /** Set for slow requests with large values. They have their own concurrency limit, so that they crowd out no poll. */
  readonly isTransfer?: boolean;
  /** Maximum body size. Default: 1 MiB. */
  readonly bodyBytesMax?: number;
  /** Replaces `parseJsonBody`. */
  readonly parseBody?: (bytes: Buffer) => unknown;
  /** Details for the audit log, without payloads. Default: the path parameters. Returning `undefined` skips the entry. */
  readonly about?: (context: RequestContext<never, never>) => Readonly<Record<string, unknown>> | undefined;
  /** Returns a JSON value, an async iterable of JSON lines, a `Response`, a `TextResponse` or a `ExistingResponse`. */
  readonly run: (context: RequestContext<never, never>) => Promise<unknown>;
  /** Answers a repeated request with the current state, for a response that has payloads and so must not be stored. */
  readonly reread?: (context: RequestContext<never, never>) => Promise<unknown>;
  /** Handles a request body of JSON lines. */
  readonly lines?: (input: Readable, context: RequestContext<unknown, undefined>) => AsyncIterable<object>;
}

interface Definition<Query extends z.ZodObject, Body extends z.ZodType | undefined>
  extends Omit<ApiRoute, 'query' | 'body' | 'run' | 'about'> {
  readonly query?: Query;
  readonly body?: Body;
  readonly run: (context: ContextOf<Query, Body>) => Promise<unknown>;
  readonly about?: (context: ContextOf<Query, Body>) => Readonly<Record<string, unknown>> | undefined;
}

type ContextOf<Query, Body> = RequestContext<z.infer<Query>, Body extends z.ZodType ? z.infer<Body> : undefined>;

/** Defines a route whose handler is typed by its schemas. */
export function route<Query extends z.ZodObject = z.ZodObject, Body extends z.ZodType | undefined = undefined>(
  definition: Definition<Query, Body>,
): ApiRoute {
  return { ...definition, query: definition.query ?? z.strictObject({}), body: definition.body } as ApiRoute;
}

/** The limit of a request with a large value, with room for escapes and white space. */
export const VALUE_BODY_BYTES_MAX = 1.5 * VALUE_BYTES_MAX;

/** Returns the pattern of a route for the router. */
export function toRouteUrl({ path }: RouteDescription): string {
  return `/api/v1${path.replaceAll(/\{(\w+)\}/g, ':$1')}`;
}
