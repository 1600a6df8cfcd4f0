import type { ProblemDetails } from '@reeve/console/answers';
import type { LogWindow } from './log-window.ts';

/** The API has refused, or could not be reached. */
export class Refusal extends Error {
  readonly problem: Partial<ProblemDetails>;

  constructor(problem: Partial<ProblemDetails>) {
    super(problem.detail ?? 'the console does not answer');
    this.problem = problem;
  }
}

const API = '/api/v1';
/** Proxies that log people in answer 401 to who wants JSON, and others with a page to log in. */
const ACCEPT = 'application/json, */*';
/** Whether this page has had an answer: one that never has would load anew for ever. */
let wasLetIn = false;

/** How a page asks by itself for what it shows already: however many do, the coordinators are asked once. */
export const AGAIN: RequestInit = { headers: { 'cache-control': 'max-age=2' } };

/** Asks the API. @throws Refusal */
export async function ask<T>(path: string, init: RequestInit = {}): Promise<T> {
  const response = await send(path, init);
  return response.status === 204 ? (undefined as T) : ((await response.json()) as T);
}

/** Sends JSON. @throws Refusal */
export function post<T>(path: string, body: object = {}): Promise<T> {
  return ask<T>(path, bodyOf(body));
}

/** Takes away what there is at a path. @throws Refusal */
export function remove<T>(path: string): Promise<T> {
  return ask<T>(path, { method: 'DELETE' });
}

/** Changes some of what there is at a path. @throws Refusal */
export function patch<T>(path: string, body: object): Promise<T> {
  return ask<T>(path, { ...bodyOf(body), method: 'PATCH' });
}

/** Sends JSON and gives the lines of the answer as they come; `signal` ends what they tell of. @throws Refusal */
export async function* postForLines<T>(path: string, body: object, signal: AbortSignal): AsyncGenerator<T> {
  const response = await send(path, { ...bodyOf(body), signal });
  let rest = '';
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    const lines = (rest + part.value).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const value = JSON.parse(line) as T | { readonly problem: ProblemDetails };
      if (typeof value === 'object' && value !== null && 'problem' in value) throw new Refusal(value.problem);
      yield value as T;
    }
  }
}

/** A stretch of what an attempt has written. @throws Refusal */
export async function askLog(
  taskId: string,
  { attempt, from, to }: { readonly attempt: number; readonly from: number; readonly to?: number },
  init: RequestInit = {},
): Promise<LogWindow> {
  const end = to === undefined ? '' : `&to=${to}`;
  const response = await send(`/tasks/${encodeURIComponent(taskId)}/logs?attempt=${attempt}&from=${from}${end}`, init);
  const [at, total] = ['x-log-from', 'x-log-bytes'].map((name) => Number(response.headers.get(name)));
  const state = response.headers.get('x-log-state') as LogWindow['state'];
  const bytes = new Uint8Array(await response.arrayBuffer());
  return { attempt, from: at ?? 0, bytes, total: total ?? 0, state };
}

function bodyOf(body: object): RequestInit {
  return { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
}

async function send(path: string, init: RequestInit): Promise<Response> {
  const headers = { ...init.headers, accept: ACCEPT };
  const response = await fetch(API + path, { ...init, headers }).catch(() => undefined);
  if (response === undefined) throw new Refusal({});
  if (response.ok) {
    wasLetIn = true;
    return response;
  }
  const problem = (await response.json().catch(() => ({}))) as Partial<ProblemDetails>;
  // Not ours: a proxy before the console wants people to log in again, and asks for that where a page begins.
  if (response.status === 401 && problem.code === undefined && wasLetIn) location.reload();
  throw new Refusal(problem);
}
