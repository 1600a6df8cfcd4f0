import type { ProblemDetails } from '@reeve/console/answers';
import type { LogWindow } from '../run/model/log-window.ts';
import { toMaskQuery } from './revealed.ts';
import { Store } from './store.ts';

/** An API error response, or a failure to reach the API. */
export class RequestError extends Error {
  readonly problem: Partial<ProblemDetails>;

  constructor(problem: Partial<ProblemDetails>) {
    super(problem.detail ?? 'Cannot reach the console server.');
    this.problem = problem;
  }
}

const API = '/api/v1';
/** Authenticating proxies answer 401 to JSON requests, and redirect other requests to a login page. */
const ACCEPT = 'application/json, */*';
/** Whether any request has succeeded. Without this check, a 401 from a proxy would cause a reload loop. */
let hasSucceeded = false;

/** Counts the responses which suggest that the session has ended or has lost a right. */
export const refusals = new Store(0);

/** Marks a background refresh. The server shares one coordinator read among all such requests. */
export const BACKGROUND_REFRESH: RequestInit = { headers: { 'cache-control': 'max-age=2' } };

/** Reads a path and parses the JSON response. @throws RequestError */
export async function request<T>(path: string, init: RequestInit = {}): Promise<T> {
  return parseResponse(await send(path, { ...init, method: 'GET' }));
}

export interface WriteRequest {
  readonly method: 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly body?: object;
}

export interface WriteOptions<T> {
  /** The idempotency key. */
  readonly key?: string;
  /** Stops a change that streams its progress. */
  readonly signal?: AbortSignal;
  /** Receives the JSON lines of such a change. The last one is the result. */
  readonly onLine?: (line: T) => void;
}

/** Returns what a write would do, and changes nothing. @throws RequestError */
export function requestPlan<T>(write: WriteRequest): Promise<T> {
  return sendWrite({ ...write, body: { ...write.body, dryRun: true } });
}

/** Pages write through `useAction` instead. @throws RequestError */
export async function sendWrite<T>(
  { method, path, body }: WriteRequest,
  { key, signal, onLine }: WriteOptions<T> = {},
): Promise<T> {
  const headers = { ...(body && { 'content-type': 'application/json' }), ...(key && { 'idempotency-key': key }) };
  const response = await send(path, {
    method,
    headers,
    body: body ? JSON.stringify(body) : null,
    signal: signal ?? null,
  });
  if (onLine === undefined) return parseResponse(response);
  let [rest, last]: [string, T | undefined] = ['', undefined];
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  const read = () => reader?.read().catch(throwUnreachable);
  for (let part = await read(); part?.done === false; part = await read()) {
    const lines = (rest + part.value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const value = JSON.parse(line) as { readonly problem?: ProblemDetails };
      if (value.problem !== undefined) throw new RequestError(value.problem);
      last = value as T;
      onLine(last);
    }
  }
  return last ?? throwUnreachable();
}

async function parseResponse<T>(response: Response): Promise<T> {
  return response.status === 204 ? (undefined as T) : ((await response.json().catch(throwUnreachable)) as T);
}

function throwUnreachable(): never {
  throw new RequestError({});
}

/** Fetches a byte range of an attempt's log. @throws RequestError */
export async function fetchLog(
  taskId: string,
  { attempt, from, to }: { readonly attempt: number; readonly from: number; readonly to?: number },
  init: RequestInit = {},
): Promise<LogWindow> {
  const end = to === undefined ? '' : `&to=${to}`;
  const query = `attempt=${attempt}&from=${from}${end}&${toMaskQuery(taskId)}`;
  const response = await send(`/tasks/${encodeURIComponent(taskId)}/logs?${query}`, init);
  const [at = 0, total = 0] = ['x-log-from', 'x-log-bytes'].map((name) => Number(response.headers.get(name)));
  const state = response.headers.get('x-log-state') as LogWindow['state'];
  const bytes = new Uint8Array(await response.arrayBuffer());
  return { attempt, from: at, to: Math.min(to ?? total, total), bytes, total, state };
}

async function send(path: string, init: RequestInit): Promise<Response> {
  const headers = { ...init.headers, accept: ACCEPT };
  const response = await fetch(API + path, { ...init, headers }).catch(throwUnreachable);
  if (response.ok) {
    hasSucceeded = true;
    return response;
  }
  const problem = (await response.json().catch(() => ({}))) as Partial<ProblemDetails>;
  // A 401 without a code comes from a proxy whose login has expired. Reloading starts its login flow.
  if (response.status === 401 && problem.code === undefined && hasSucceeded) location.reload();
  else if ([401, 403].includes(response.status) && path !== '/session') refusals.set(refusals.value + 1);
  throw new RequestError(problem);
}

/** Downloads the whole payload of a task. */
export async function fetchPayload(taskId: string): Promise<unknown> {
  return (await request<{ readonly value: unknown }>(`/tasks/${taskId}/value?of=payload&${toMaskQuery(taskId)}`)).value;
}
