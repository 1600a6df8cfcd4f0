import { APPLICATION_VALUES } from '@reeve/base/values';
import type { CallOptions } from '../connection/call.ts';
import { requireKnownOptions, takeOptions } from '../options/known-options.ts';
import type { SignalOptions, SignalReceipt } from '../results/task-handle.ts';
import type { FollowedEvent } from '../streams/stream-types.ts';
import { invalidArgument, requireOptions } from '../submit/argument-checks.ts';
import { readTokenTaskId } from '../tokens/token-text.ts';
import { decodeEvent } from '../values/stored-forms.ts';
import { type HttpOptions, parseConsoles, toHeaders, withBearer } from './console-target.ts';
import { Failure } from './failure.ts';
import { EventFollower, type FollowOptions } from './follow-events.ts';
import { postCancel, postSignal, type TaskRoutes } from './task-writes.ts';
import { Transport } from './transport.ts';

/** Reaches a task through a console, with a token from `createToken()`. */
export interface TokenAccess extends HttpOptions {
  /** The address of a console, or those of several. A path is relative to the page. */
  readonly console: string | readonly string[];
  /** May be omitted if `refresh` is given. */
  readonly token?: string | undefined;
  /** Returns a new token for the same task. It is called when the token is rejected, and again if it fails. */
  readonly refresh?: (() => string | Promise<string>) | undefined;
}

/** Reaches a task through a route of the application that returns `streamResponse()`. */
export interface RouteOptions extends HttpOptions {
  readonly url: string;
  /** As for `fetch`. */
  readonly credentials?: 'omit' | 'same-origin' | 'include' | undefined;
}

/** A task as a browser sees it. */
export interface BrowserTask<Result = unknown> {
  /**
   * Yields all events, with the state and the open waits, in the batches in which they arrive. It reconnects until the task
   * has finished, and rejects only if that cannot help, such as with `task_unknown`, `stream_expired` or `refused`.
   */
  follow(options?: FollowOptions): AsyncGenerator<readonly FollowedEvent<Result>[], void>;
  /** Sends a signal that the token lists, with a JSON payload of up to 64 KiB. */
  sendSignal(name: string, payload?: unknown, options?: Omit<SignalOptions, 'by'>): Promise<SignalReceipt>;
  /** Requests cancellation, if the token allows it. */
  cancel(options?: CallOptions & { readonly reason?: string }): Promise<void>;
}

const COMMON_OPTIONS = ['fetch', 'headers', 'timeoutMs'];

/**
 * Opens a task without an API key, and without sending a request.
 *
 * @throws ReeveError `invalid_argument`
 */
export function openTask<Result = unknown>(options: TokenAccess | RouteOptions): BrowserTask<Result> {
  requireOptions(options, 'Call openTask({ console, token }), or openTask({ url }).');
  const url = (options as Partial<RouteOptions>).url?.replace(/#.*/, '');
  const transport =
    url === undefined ? withToken(options as TokenAccess) : withRoute({ ...(options as RouteOptions), url });
  const path = url === undefined ? '/browser/stream?' : url.includes('?') ? '&' : '?';
  const toRoutes = (): TaskRoutes => {
    if (url === undefined) return { transport, path: '/browser' };
    const advice = 'Open the task with a token, or send the request to a route of your application.';
    throw invalidArgument('A task that was opened by `url` can only be followed.', { advice });
  };
  return {
    follow: (given) => {
      const taken = takeOptions(given, 'task.follow()', ['after', 'onConnection']);
      return decodeBatches(
        new EventFollower({ transport, path }, { ...taken, state: true, waits: true }).read(),
      ) as never;
    },
    sendSignal: async (name, payload, given = {}) => postSignal(toRoutes(), { name, payload }, given),
    cancel: async (given = {}) => postCancel(toRoutes(), given),
  };
}

async function* decodeBatches(
  batches: AsyncGenerator<readonly FollowedEvent[]>,
): AsyncGenerator<readonly FollowedEvent[]> {
  for await (const events of batches) yield events.map((event) => decodeEvent(APPLICATION_VALUES, event));
}

function withRoute(options: RouteOptions): Transport {
  requireKnownOptions(options, { of: 'openTask()', known: ['url', 'credentials', ...COMMON_OPTIONS] });
  const { url, fetch, credentials } = options;
  const headers = toHeaders(options.headers);
  const prepare = async () => ({ headers: new Headers(headers), ...(credentials && { credentials }) });
  return new Transport({ urls: [url], fetch, prepare });
}

function withToken(options: TokenAccess): Transport {
  requireKnownOptions(options, { of: 'openTask()', known: ['console', 'token', 'refresh', ...COMMON_OPTIONS] });
  const { refresh, fetch, timeoutMs } = options;
  let token = options.token ?? undefined;
  let taskId = token && readTokenTaskId(token);
  if (!taskId && (token !== undefined || refresh === undefined))
    throw invalidArgument('`token` must be the result of createToken().');
  const headers = toHeaders(options.headers);
  const prepare = async () => {
    const current = token ?? String(await refresh?.());
    taskId ??= readTokenTaskId(current);
    if (taskId === undefined || readTokenTaskId(current) !== taskId) {
      const error = invalidArgument('`refresh` must return the result of createToken() for the same task.');
      throw new Failure(error, { kind: 'final', mayHaveRun: false });
    }
    token = current;
    return withBearer(headers, current.trim());
  };
  const renew = () => {
    token = undefined;
  };
  const { urls } = parseConsoles(options.console);
  return new Transport({ urls, fetch, timeoutMs, prepare, renew: refresh && renew });
}
