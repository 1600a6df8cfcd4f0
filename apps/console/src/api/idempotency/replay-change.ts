import { ignoreCodes } from '@reeve/base';
import type { ApiRoute, RequestContext, RouteDescription } from '../route.ts';
import { KEY_HEADER, scopedKey } from './idempotency-key.ts';

type Context = RequestContext<never, never>;
type Described = RouteDescription & Partial<Pick<ApiRoute, 'may'>>;

/** Operators must be able to pause, cancel and revoke while there is no room for a key. These changes are idempotent. */
const ignoreNoRoom = ignoreCodes('too_many_requests', 'coordinator_full');

/** Whether `replayChange` handles the key. A route that creates something applies the key itself, or needs none, and declares its `headers`. */
function isReplayed({ method, headers, may }: Described): boolean {
  return method !== 'GET' && may !== undefined && may !== 'work' && headers === undefined;
}

/** Returns the request headers of a route, with their descriptions. */
export function listHeaders(route: Described): Readonly<Record<string, string>> {
  return isReplayed(route) ? KEY_HEADER : (route.headers ?? {});
}

/**
 * Makes a change once per `Idempotency-Key`, so that a late repeat neither fails nor reverts a later change. A repeat
 * gets the first response, or the last line of a streamed one.
 */
export async function replayChange(route: ApiRoute, context: Context, run: () => Promise<unknown>): Promise<unknown> {
  if (context.idempotencyKey === undefined || !isReplayed(route)) return run();
  // A request without an audit entry, such as a dry run, changes nothing.
  if (route.about !== undefined && route.about(context) === undefined) return run();
  const { idempotency } = context.state;
  const key = `response ${scopedKey(context)}`;
  const claimed = await idempotency.claim(key, JSON.stringify(context.body ?? null), Date.now()).catch(ignoreNoRoom);
  if (claimed === undefined) return run();
  const { response: stored } = claimed;
  if (stored !== undefined) return route.lineResponse ? toLines(stored) : ((await route.reread?.(context)) ?? stored);
  const store = (response: unknown) =>
    idempotency.complete(key, { ...claimed, response: route.reread ? {} : Object(response) }).catch(ignoreNoRoom);
  const response = await run();
  // The repeat of a stopped change must continue it.
  if (route.lineResponse)
    return storeLastLine(response as AsyncIterable<object>, async (line) => context.signal.aborted || store(line));
  await store(response);
  return response;
}

async function* toLines(line: object): AsyncGenerator<object> {
  yield line;
}

async function* storeLastLine(lines: AsyncIterable<object>, store: (line: unknown) => Promise<unknown>) {
  let last: object | undefined;
  for await (last of lines) yield last;
  await store(last);
}
