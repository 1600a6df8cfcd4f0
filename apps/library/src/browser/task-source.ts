import { type BrowserTask, openTask, ReeveError, readTokenTaskId } from '@reeve/sdk-core/http';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { OpenWait } from '@reeve/tasks';

/** A task that the browser reads from the console, with a task token. */
export interface TaskToken {
  /** The URL at which the browser reaches the console's API. */
  readonly console: string;
  /** The result of `task.createToken()`. Without one, nothing is read. */
  readonly token: string | null | undefined;
  /** Returns a new token for the same task, when the current one has expired. */
  readonly refresh?: (() => Promise<string> | string) | undefined;
  readonly fetch?: typeof fetch | undefined;
}

/** How the application sends signals and cancels, typically two server actions. */
export interface TaskActions {
  /** Pass `options` on to `task.sendSignal()`. Return `false` if that rejects with `wait_closed`. */
  readonly sendSignal?:
    | ((
        name: string,
        payload: unknown,
        options: { readonly wait?: OpenWait; readonly id?: string },
      ) => Promise<unknown>)
    | undefined;
  readonly cancel?: (() => Promise<unknown>) | undefined;
}

/** A task that the browser reads from a route of the application, which calls `task.streamResponse()`. */
export interface TaskRoute extends TaskActions {
  /** Without one, nothing is read. */
  readonly url: string | null | undefined;
  /** To add headers or credentials, pass a function that does. */
  readonly fetch?: typeof fetch | undefined;
}

/** Where a browser reads a task. */
export type TaskSource = TaskToken | TaskRoute;

export interface SourceTask extends Pick<BrowserTask, 'follow'> {
  sendSignal(
    name: string,
    payload: unknown,
    options: { readonly wait?: OpenWait; readonly id?: string },
  ): Promise<unknown>;
  cancel(): Promise<unknown>;
}

/** Returns a text that is the same for all sources of one task, or undefined if the source names none. */
export function toTaskKey(source: TaskSource): string | undefined {
  if ('url' in source) return source.url || undefined;
  return source.token ? `${source.console} ${readTokenTaskId(source.token) ?? source.token}` : undefined;
}

/** @param current returns the latest source of the same task, whose functions and token may have been replaced */
export function openSource(current: () => TaskSource): SourceTask {
  const fetch: typeof globalThis.fetch = (...request) => (current().fetch ?? globalThis.fetch)(...request);
  const source = current();
  if ('url' in source) return openRoute(current as () => TaskRoute, openTask({ url: source.url ?? '', fetch }));
  let given = source.token;
  const refresh = async () => {
    const { token, refresh } = current() as TaskToken;
    const isReplaced = token !== given;
    given = token;
    return isReplaced || refresh === undefined ? (token ?? '') : refresh();
  };
  return openTask({ console: source.console, token: source.token ?? undefined, refresh, fetch });
}

function openRoute(current: () => TaskRoute, task: BrowserTask): SourceTask {
  const requireAction = <Name extends keyof TaskActions>(name: Name) => {
    const action = current()[name];
    if (action !== undefined) return action as NonNullable<TaskActions[Name]>;
    throw invalidArgument(`With \`url\`, pass a \`${name}\` function that calls your application.`);
  };
  return {
    follow: (options) => task.follow(options),
    sendSignal: async (name, payload, options) => {
      // The error of a server action loses its code on the way.
      if ((await requireAction('sendSignal')(name, payload, options)) === false)
        throw new ReeveError({ code: 'wait_closed' }, 'The wait is not open.');
    },
    cancel: async () => requireAction('cancel')(),
  };
}
