import type { Readable } from 'node:stream';
import * as z from 'zod';
import type { ConsoleState } from '../following/console-state.ts';
import type { Caller } from './caller.ts';
import type { Right } from './rights.ts';

/** A request that was let in. */
export interface Asked<Query, Body> {
  readonly state: ConsoleState;
  readonly caller: Caller;
  readonly params: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly body: Body;
  /** What the header `Idempotency-Key` says. */
  readonly idempotencyKey: string | undefined;
  /** `recent`: what was read for somebody else a moment ago will do. */
  readonly freshness: 'now' | 'recent';
  /** Fires when nobody waits for the answer any more. */
  readonly signal: AbortSignal;
  /** Waits for something that may take long: meanwhile it does not count among the requests that are worked on. */
  readonly whileWaiting: <T>(wait: () => Promise<T>) => Promise<T>;
}

/** A text, as it comes. */
export class TextAnswer {
  readonly headers: Readonly<Record<string, string | number>>;
  readonly parts: AsyncIterable<Uint8Array>;

  constructor(headers: TextAnswer['headers'], parts: TextAnswer['parts']) {
    this.headers = headers;
    this.parts = parts;
  }
}

/** That what was to be made is there already. */
export class FoundAnswer {
  readonly answer: object;

  constructor(answer: object) {
    this.answer = answer;
  }
}

/** One call of the API: what it takes, what it gives, and who may do it. The same table checks requests and describes them. */
export interface ApiRoute {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Below `/api/v1`, with `{names}`. */
  readonly path: string;
  readonly may: Right;
  /** `kept`: it knows keys that are limited to queues. Others refuse these keys. */
  readonly queues?: 'kept';
  readonly summary: string;
  readonly query: z.ZodObject;
  /** Headers that only this call knows, each with what it means. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: z.ZodType | undefined;
  /** The longest body; 1 MiB unless given. */
  readonly bodyBytesMax?: number;
  readonly answer: z.ZodType;
  /** What the answer is, where that is no JSON. */
  readonly contentType?: 'text/plain';
  /** Of an answer that is no failure; 200 unless given. */
  readonly status?: number;
  /** The same for a `FoundAnswer`. */
  readonly statusIfFound?: number;
  /** What a change is about, for those who ask later: the names in the path, unless it says more. `undefined`: it changes nothing. */
  readonly about?: (asked: Asked<never, never>) => Readonly<Record<string, unknown>> | undefined;
  /** JSON, one JSON value a line where it is an iterable, a text, or a `FoundAnswer`. */
  readonly run: (asked: Asked<never, never>) => Promise<unknown>;
  /** Takes any number of JSON lines in place of one body. */
  readonly lines?: (input: Readable, asked: Asked<unknown, undefined>) => AsyncIterable<object>;
}

interface Definition<Query extends z.ZodObject, Body extends z.ZodType | undefined>
  extends Omit<ApiRoute, 'query' | 'body' | 'run' | 'about'> {
  readonly query?: Query;
  readonly body?: Body;
  readonly run: (asked: Asked<z.infer<Query>, Body extends z.ZodType ? z.infer<Body> : undefined>) => Promise<unknown>;
  readonly about?: (
    asked: Asked<z.infer<Query>, Body extends z.ZodType ? z.infer<Body> : undefined>,
  ) => Readonly<Record<string, unknown>> | undefined;
}

/** Declares a call, typed by its schemas. */
export function route<Query extends z.ZodObject = z.ZodObject, Body extends z.ZodType | undefined = undefined>(
  definition: Definition<Query, Body>,
): ApiRoute {
  return { ...definition, query: definition.query ?? z.strictObject({}), body: definition.body } as ApiRoute;
}
