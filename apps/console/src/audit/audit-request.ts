import type { TaskRequest } from '@reeve/sdk';
import { ANONYMOUS, type AuditDetails, describeRoute, toOutcome } from '@reeve/tasks/audit';
import type { FastifyRequest } from 'fastify';
import { toProblemDetails } from '../api/api-error.ts';
import type { ApiRoute, RequestContext } from '../api/route.ts';
import { summarizeSubmission } from '../api/tasks/audit-details.ts';
import type { ConsoleState } from '../console-state.ts';
import type { ServerOptions } from '../http/server-options.ts';
import type { Actor } from './audit.ts';
import { recallCaller } from './request-caller.ts';

type Context = RequestContext<unknown, unknown>;

/** The errors that already have their entry. */
const recorded = new WeakSet<object>();

/** Runs a route, and records a change with its outcome before the response is sent. Worker traffic is not recorded. */
export function auditRequest<T>(route: ApiRoute, context: Context, run: (context: Context) => Promise<T>): Promise<T> {
  if (route.method === 'GET' || route.may === 'work') return run(context);
  const about = route.about === undefined ? context.params : route.about(context as RequestContext<never, never>);
  if (about === undefined) return run(context);
  const call = `${route.method} ${route.path}`;
  if (describeRoute(call, {}).action === 'task.submit') return auditSubmits({ context, call, about }, run);
  const details = [about];
  const onReplay = () => void details.pop();
  return auditChange({ ...context, call, listDetails: () => details }, () => run({ ...context, onReplay }));
}

interface Submits {
  readonly context: Context;
  readonly call: string;
  /** Describes the request if it fails before it has named a task. */
  readonly about: AuditDetails;
  readonly isStream?: boolean;
}

/** Records each task that `run` authorizes, and each command among the steps of a workflow. */
export function auditSubmits<T>(
  { context, about, ...rest }: Submits,
  run: (context: Context) => Promise<T>,
): Promise<T> {
  const tasks: AuditDetails[] = [];
  const onSubmit = (request: TaskRequest, depth: number) => {
    if (depth === 0 || !('handler' in request)) tasks.push(summarizeSubmission(request));
  };
  let isReplay = false;
  const onReplay = () => {
    isReplay = true;
  };
  const listDetails = () => (isReplay ? [] : tasks.length > 0 ? tasks : [about]);
  return auditChange({ ...context, ...rest, listDetails }, () => run({ ...context, onSubmit, onReplay }));
}

interface Change {
  readonly state: ConsoleState;
  readonly caller: Actor;
  readonly call: string;
  /** Returns the details of each entry, once the change has ended. */
  readonly listDetails: () => readonly AuditDetails[];
  /** The lines of a stream are submitted in batches, so none waits for its entry. */
  readonly isStream?: boolean | undefined;
}

/** The entry does not depend on the client, whose disconnect may interrupt a change that has taken effect. */
export async function auditChange<T>(change: Change, run: () => Promise<T>): Promise<T> {
  const { state, caller, call, listDetails, isStream } = change;
  const note = async (reason?: string) => {
    const ending = reason === undefined ? {} : { outcome: toOutcome(reason), reason };
    const notes = listDetails().map((about) => ({ caller, call, about, ...describeRoute(call, about), ...ending }));
    const stored = Promise.all(notes.map((one) => state.audit.note(one)));
    if (isStream !== true) await stored;
    state.shared.forget('audit');
  };
  try {
    const result = await run();
    await note();
    return result;
  } catch (error) {
    recorded.add(Object(error));
    await note(toProblemDetails(error).code);
    throw error;
  }
}

/** Records the refusal of any route, and the failure of a change that did not get as far as `auditChange`. */
export function auditProblem({ state, guard }: ServerOptions, request: FastifyRequest, error: unknown): void {
  if (recorded.has(Object(error))) return;
  const { status, code } = toProblemDetails(error);
  // A page that reads without a session is asking its user to sign in. It has presented no key that could be wrong.
  if (status === 401 && request.method === 'GET' && request.headers.authorization === undefined) return;
  // The pattern, because the URL of a request can hold any text.
  const path = request.routeOptions.url?.replace(/^\/api\/v1/, '').replaceAll(/:(\w+)/g, '{$1}') ?? '(unknown route)';
  const call = `${request.method} ${path}`;
  const known = recallCaller(request);
  const described = describeRoute(call, known === undefined ? {} : Object(request.params));
  // A 429 without a known caller is a refusal too: the client was throttled for repeating wrong credentials.
  const isRefusal = status === 401 || status === 403 || (status === 429 && known === undefined);
  if (!isRefusal && (known === undefined || described.action === 'api.request')) return;
  const outcome = isRefusal ? 'refused' : toOutcome(code);
  // If the signal was sent, its own transaction has recorded it.
  if (described.action === 'task.signal' && outcome === 'unknown') return;
  const caller = known ?? { name: ANONYMOUS, address: guard.findAddress(request) };
  void state.audit.note({ caller, call, ...described, outcome, reason: code });
}
