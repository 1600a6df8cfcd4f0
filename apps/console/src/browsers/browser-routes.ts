import type { IncomingHttpHeaders } from 'node:http';
import { type FollowedEvent, ReeveError } from '@reeve/sdk';
import { createStreamResponse, getSession, type SubmittedTask, withSender } from '@reeve/sdk/following';
import { TaskStore, unwrapRecord } from '@reeve/task-store';
import { CANCEL_REASON_MAX, SIGNAL_BYTES_MAX, type TaskSpec } from '@reeve/tasks';
import * as z from 'zod';
import { type ApiError, notAllowed } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import type { RouteDescription } from '../api/route.ts';
import { requestIdField, waitField } from '../api/schemas/request-fields.ts';
import { changed } from '../api/schemas/responses.ts';
import { sentSignal } from '../api/schemas/step-responses.ts';
import { LAST_EVENT_HEADER, streamFields, toStreamRequest } from '../api/schemas/stream-query.ts';
import { type Actor, toSignalSender } from '../audit/audit.ts';
import { auditChange } from '../audit/audit-request.ts';
import { hasRight } from '../auth/caller.ts';
import type { ConsoleState } from '../console-state.ts';
import { auditRevealOnce, findKeys, maskEvents, rejectMask, revealEvents } from '../sensitive/reveal.ts';
import type { TokenHolder } from './token-verifier.ts';

export interface BrowserContext<Query, Body> extends TokenHolder {
  /** For the audit log. */
  readonly caller: Actor;
  readonly state: ConsoleState;
  readonly params: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly body: Body;
  readonly headers: IncomingHttpHeaders;
  /** Fires when the client disconnects. */
  readonly signal: AbortSignal;
}

/** An operation for the holder of a task token. The token names the task, so no request can reach another. */
export interface BrowserRoute extends RouteDescription {
  readonly run: (context: BrowserContext<never, never>) => Promise<unknown>;
}

/** A signal's payload stays in the coordinators, with room for the other fields. */
export const BROWSER_BODY_BYTES_MAX = SIGNAL_BYTES_MAX;

const streamQuery = z.strictObject({
  ...streamFields,
  waits: z.literal('true').optional().describe('Always on.'),
  state: z.literal('true').optional().describe('Always on.'),
});

const signalBody = z.strictObject({
  payload: z.unknown().optional().describe('Any JSON value. The request can have 64 KiB.'),
  id: z.string().min(1).max(256).optional().describe('Deduplication key: a task accepts one signal per name and id.'),
  wait: waitField,
  requestId: requestIdField,
});

const cancelBody = z.strictObject({
  reason: z.string().max(CANCEL_REASON_MAX).optional().describe('Cancellation reason.'),
});

export const BROWSER_ROUTES: readonly BrowserRoute[] = [
  {
    method: 'GET',
    path: '/browser/stream',
    operationId: 'streamTokenTask',
    summary: 'Follow the task of a task token',
    description: 'Like the stream of a task, with only the streams and the waits for the signals that the token lists.',
    query: streamQuery,
    headers: LAST_EVENT_HEADER,
    body: undefined,
    response: z.string(),
    contentType: 'text/event-stream',
    run: async (context: BrowserContext<z.infer<typeof streamQuery>, undefined>) => {
      const { state, claims, query, signal } = context;
      const { task, spec } = await openTask(context, 'stream_expired');
      const audit = auditRevealOnce({ state, caller: context.caller, call: 'GET /browser/stream' }, claims.taskId);
      const keys = await requireKeys(context, spec);
      const masking = { state, spec, choose: chooseForToken(context, spec, audit) };
      // `streams` may be undefined. The reader then accepts a workflow too, whose waits a token may answer.
      const options = { after: query.after, streams: claims.streams, waits: true, state: true, signal };
      return createStreamResponse(
        (given) => narrowWaits(maskEvents(revealEvents(task.readEvents(given), keys, audit), masking), claims.signals),
        toStreamRequest(context),
        options,
      );
    },
  },
  {
    method: 'POST',
    path: '/browser/signals/{name}',
    operationId: 'signalTokenTask',
    summary: 'Send a signal that a task token lists',
    query: z.strictObject({}),
    body: signalBody,
    response: sentSignal,
    run: async (context: BrowserContext<unknown, z.infer<typeof signalBody>>) => {
      const { state, claims, params, body, signal } = context;
      const { name = '' } = params;
      if (!claims.signals.includes(name)) throw tokenCannot(`send the signal "${excerpt(name)}"`);
      const { task } = await openTask(context, 'task_unknown');
      rejectMask(body.payload);
      const { id, wait, requestId } = body;
      const options = { signal, by: formatHolder(context), ...(id && { id }), ...(wait !== undefined && { wait }) };
      const sender = toSignalSender(context.caller);
      const { duplicate } = await task.sendSignal(name, body.payload, withSender(options, sender, requestId));
      state.shared.forget('audit');
      return { taskId: task.taskId, name, duplicate };
    },
  },
  {
    method: 'POST',
    path: '/browser/cancel',
    operationId: 'cancelTokenTask',
    summary: 'Request cancellation of the task of a task token',
    query: z.strictObject({}),
    body: cancelBody,
    response: changed,
    run: async (context: BrowserContext<unknown, z.infer<typeof cancelBody>>) => {
      const { state, claims, body, signal } = context;
      if (!claims.cancel) throw tokenCannot('cancel its task');
      const { task } = await openTask(context, 'task_unknown');
      const change = {
        state,
        caller: context.caller,
        call: 'POST /tasks/{id}/cancel',
        listDetails: () => [{ id: task.taskId }],
      };
      await auditChange(change, () =>
        task.cancel({ signal, by: formatHolder(context), ...(body.reason && { reason: body.reason }) }),
      );
      return { taskId: task.taskId, done: 'cancelled' };
    },
  },
];

/** Returns the token's task, if it is still the same task, and within the queues of the API key. */
async function openTask(
  { state, claims, issuer, signal }: BrowserContext<unknown, unknown>,
  ifGone: 'stream_expired' | 'task_unknown',
): Promise<{ readonly task: SubmittedTask; readonly spec: TaskSpec }> {
  const { connection, layout } = getSession(state.reeve);
  const { taskId, submittedAt } = claims;
  const spec = await connection.run(
    async (client, request) => {
      // A lagging server would hide a task that was just submitted.
      await client.sync(layout.root, request);
      const [found] = await new TaskStore(client, layout).readSpecOutlines([taskId], request);
      return found && unwrapRecord(found);
    },
    { signal },
  );
  if (spec?.submittedAt !== submittedAt) throw new ReeveError({ code: ifGone, taskId }, `Task ${taskId} is gone.`);
  if (issuer?.queues?.includes(spec.queue) === false) throw tokenCannot('access its task any more');
  return { task: (state.reeve.task(taskId) as SubmittedTask).bindTo(submittedAt), spec };
}

/**
 * Chooses between the real and the masked form of an event. A token gets the real chunks of the streams that it lists,
 * if its API key may reveal them. The published state and the result stay masked, because a token does not list those.
 */
function chooseForToken({ issuer }: BrowserContext<unknown, unknown>, { queue }: TaskSpec, audit: () => Promise<void>) {
  return async (masked: FollowedEvent, real: FollowedEvent): Promise<FollowedEvent> => {
    if (real.type !== 'chunk') return masked;
    if (issuer === undefined) return real;
    if (!hasRight(issuer, 'reveal', queue)) throw tokenCannot('read the streams of a task with sensitive values');
    await audit();
    return real;
  };
}

/** A browser has no keys, so the console decrypts for it. */
async function requireKeys({ state, issuer }: BrowserContext<unknown, unknown>, spec: TaskSpec) {
  if (spec.encryptionKeyId === undefined) return undefined;
  if (issuer !== undefined && !hasRight(issuer, 'reveal', spec.queue)) throw tokenCannot('follow an encrypted task');
  const keys = await findKeys({ state }, spec);
  if (keys !== undefined) return keys;
  const advice = 'Give the console the key, or serve the stream from the application with streamResponse().';
  throw new ReeveError({ code: 'encryption_key_missing', advice }, 'The console does not have the key of this task.');
}

/** Hides the waits for other signals, and when they change. */
async function* narrowWaits(
  batches: AsyncIterable<readonly FollowedEvent[]>,
  allowed: readonly string[],
): AsyncGenerator<readonly FollowedEvent[], void> {
  let sent: string | undefined;
  for await (const batch of batches) {
    const events = batch.flatMap((event): FollowedEvent[] => {
      if (event.type !== 'waits') return [event];
      const waits = event.waits
        .map((wait) => ({ ...wait, signals: wait.signals.filter((name) => allowed.includes(name)) }))
        .filter(({ signals }) => signals.length > 0);
      const before = sent;
      sent = JSON.stringify(waits);
      return sent === before ? [] : [{ ...event, waits }];
    });
    if (events.length > 0) yield events;
  }
}

export function formatIssuer({ issuer }: TokenHolder): string {
  return issuer === undefined ? 'a task token' : `a task token of ${issuer.name}`;
}

function formatHolder(holder: TokenHolder): string {
  const { by } = holder.claims;
  const suffix = `, by ${formatIssuer(holder)}`;
  return by === undefined ? formatIssuer(holder) : `${by.slice(0, CANCEL_REASON_MAX - suffix.length)}${suffix}`;
}

function tokenCannot(action: string): ApiError {
  return notAllowed(`This task token cannot ${action}.`);
}
