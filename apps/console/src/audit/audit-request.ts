import type { TaskRequest } from '@reeve/sdk';
import { parseWorkflowName, SPEC_DEFAULTS } from '@reeve/tasks';
import { ANONYMOUS, type AuditDetails, describeRoute, toOutcome } from '@reeve/tasks/audit';
import type { FastifyRequest } from 'fastify';
import { toProblemDetails } from '../api/api-error.ts';
import type { ApiRoute, RequestContext } from '../api/route.ts';
import type { ConsoleState } from '../console-state.ts';
import type { ServerOptions } from '../http/server-options.ts';
import type { Actor } from './audit.ts';
import { recallCaller } from './audit.ts';

/** The errors that already have their entry. */
const recorded = new WeakSet<object>();

/** Runs a route, and records a change with its outcome before the response is sent. Worker traffic is not recorded. */
export function auditRequest(route: ApiRoute, context: RequestContext<never, never>): Promise<unknown> {
  if (route.method === 'GET' || route.may === 'work') return route.run(context);
  const about = route.about === undefined ? context.params : route.about(context);
  if (about === undefined) return route.run(context);
  const tasks: AuditDetails[][] = [];
  const replayed = new Set<number>();
  const watch = {
    onReplay: (index = 0) => void replayed.add(index),
    ...(describeRoute(context.call, {}).action === 'task.submit' && { onSubmit: collectSubmits(tasks) }),
  };
  // `about` describes a submit only if it fails before it has named a task.
  const listDetails = () => (tasks.length > 0 ? tasks : [[about]]).filter((_, index) => !replayed.has(index)).flat();
  return auditChange({ ...context, listDetails }, () => route.run({ ...context, ...watch }));
}

/** Adds the entries of each authorized task to `tasks`: its own, and one for each command among the steps of a workflow. */
function collectSubmits(tasks: AuditDetails[][]) {
  return (request: TaskRequest, depth: number) => {
    if (depth === 0) tasks.push([]);
    if (depth === 0 || !('handler' in request)) tasks.at(-1)?.push(summarizeSubmission(request));
  };
}

/** Records the lines of a streamed submit with their outcomes. They are submitted in batches, so none waits for its entry. */
export class LineAudit {
  readonly #context: RequestContext;
  readonly #open = new Map<number, AuditDetails[][]>();

  constructor(context: RequestContext) {
    this.#context = context;
  }

  /** Returns the context with which a line is authorized. */
  watch(line: number): RequestContext {
    return { ...this.#context, onSubmit: collectSubmits(this.#open.getOrInsert(line, [])) };
  }

  /** Forgets a line that has created no task. */
  onReplay(line: number): void {
    this.#open.delete(line);
  }

  /** Records the lines since the last call. @param findReason returns the error code of a line that has failed */
  end(findReason: (line: number) => string | undefined): void {
    for (const [line, tasks] of this.#open) void noteAll(this.#context, tasks.flat(), findReason(line));
    this.#open.clear();
  }
}

interface Change {
  readonly state: ConsoleState;
  readonly caller: Actor;
  readonly call: string;
  /** Returns the details of each entry, once the change has ended. */
  readonly listDetails: () => readonly AuditDetails[];
}

/** The entry does not depend on the client, whose disconnect may interrupt a change that has taken effect. */
export async function auditChange<T>(change: Change, run: () => Promise<T>): Promise<T> {
  try {
    const result = await run();
    await noteAll(change, change.listDetails());
    return result;
  } catch (error) {
    recorded.add(Object(error));
    await noteAll(change, change.listDetails(), toProblemDetails(error).code);
    throw error;
  }
}

async function noteAll(
  { state, caller, call }: Omit<Change, 'listDetails'>,
  details: readonly AuditDetails[],
  reason?: string,
): Promise<void> {
  const ending = reason === undefined ? {} : { outcome: toOutcome(reason), reason };
  await Promise.all(
    details.map((about) => state.audit.note({ caller, call, about, ...describeRoute(call, about), ...ending })),
  );
  state.shared.forget('audit');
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

/** Names the work of a task for the audit log. The payload, the arguments and the environment stay out. */
export function summarizeSubmission(request: TaskRequest): AuditDetails {
  const { queue = SPEC_DEFAULTS.queue } = request;
  if (!('handler' in request))
    return { command: 'shell' in request && request.shell ? 'sh' : request.argv?.[0]?.split(/\s/, 1)[0], queue };
  const workflow = parseWorkflowName(request.handler);
  return workflow === undefined ? { handler: request.handler, queue } : { workflow, queue };
}
