import { formatExactDuration } from '@reeve/base/units';
import type {
  Backfill,
  ChangeProgress,
  CreatedToken,
  Emitted,
  HandlerSummary,
  HostSettings,
  PersonReport,
  QueueSummary,
  Removal,
} from '@reeve/console/answers';
import type { FleetReport } from '@reeve/console/fleet-answers';
import type { RetryFlags, ScheduleReport } from '@reeve/sdk';
import { countText } from '../components/text/format.ts';
import type { Filter } from './address.ts';
import type { RequestError, WriteRequest } from './api.ts';
import { toCommand, toFilterFields } from './change-command.ts';

declare const listed: unique symbol;

interface Definition<T> {
  /** The outcome of a list of requests is a list of settled results. */
  readonly request: WriteRequest | readonly WriteRequest[];
  /** Sending it a second time would create more work, rather than set the same state. */
  readonly addsWork?: true;
  /** The state that the change is about, where the request does not name it. In another state, it is a new change. */
  readonly shown?: unknown;
  readonly command?: string;
  /** The confirmation. Absent where the page shows the response itself. */
  done?(response: T): string;
  undo?(response: T): Change;
}

/** Only this file can make one. */
export type Change<T = unknown> = Definition<T> & { readonly [listed]: true };

export interface Submitted {
  readonly taskId: string;
}

/** `false` resumes. */
export type Hold = false | { readonly reason?: string | undefined };

/** `false` removes it. */
export type Setting = number | false;

function define<T = unknown>(definition: Definition<T>): Change<T> {
  return definition as Change<T>;
}

function write(method: WriteRequest['method'], segments: readonly string[], body?: object): WriteRequest {
  return { method, path: `/${segments.map(encodeURIComponent).join('/')}`, ...(body && { body }) };
}

export function submitTask(body: object): Change<Submitted> {
  return define({ request: write('POST', ['tasks'], body), addsWork: true });
}

export function submitWorkflow(body: object): Change<Submitted> {
  return define({ request: write('POST', ['workflows'], body), addsWork: true });
}

/** The run of a task that the page has shown. */
export interface ShownRun {
  readonly taskId: string;
  readonly finishedAt?: number | undefined;
}

function toRetry({ taskId, finishedAt }: ShownRun, flags: RetryFlags = {}): WriteRequest {
  return write('POST', ['tasks', taskId, 'retry'], { ...flags, finishedUntil: finishedAt });
}

export function retryTask(run: ShownRun, flags: RetryFlags = {}): Change<{ readonly newTaskId?: string }> {
  return define({
    request: toRetry(run, flags),
    addsWork: true,
    command: toCommand(['tasks retry', run.taskId], flags),
    done: () => 'Retry submitted.',
  });
}

export function cancelTask(
  taskId: string,
  body: { readonly cascade?: boolean; readonly force?: boolean; readonly reason?: string | undefined } = {},
): Change {
  return define({
    request: write('POST', ['tasks', taskId, 'cancel'], body),
    command: toCommand(['tasks cancel', taskId], body),
    done: () => 'Cancellation requested.',
  });
}

export function startTask(taskId: string): Change {
  return define({ request: write('POST', ['tasks', taskId, 'start'], {}), done: () => 'Delay skipped.' });
}

export function deleteTask(taskId: string): Change {
  return define({
    request: write('DELETE', ['tasks', taskId]),
    command: toCommand(['tasks delete', taskId]),
    done: () => 'Task deleted.',
  });
}

export function signalTask(
  taskId: string,
  name: string,
  body: {
    readonly id: string | undefined;
    readonly wait: { readonly name: string } | undefined;
    readonly payload: unknown;
  },
): Change {
  return define({
    request: write('POST', ['tasks', taskId, 'signals', name], body),
    addsWork: true,
    command: toCommand(['tasks signal', taskId, name], {
      id: body.id,
      wait: body.wait?.name,
      payload: JSON.stringify(body.payload),
    }),
    done: () => `Signal "${name}" sent.`,
  });
}

type Results = readonly PromiseSettledResult<unknown>[];

export function retrySelected(runs: readonly ShownRun[]): Change<Results> {
  return define({
    request: runs.map((run) => toRetry(run)),
    addsWork: true,
    command: toCommand(['tasks retry', ...runs.map(({ taskId }) => taskId)]),
    done: (results) => summarize('Retried', results),
  });
}

export function cancelSelected(runs: readonly ShownRun[]): Change<Results> {
  return define({
    request: runs.map(({ taskId }) => write('POST', ['tasks', taskId, 'cancel'], {})),
    done: (results) => summarize('Cancelled', results),
  });
}

function summarize(verb: string, results: Results): string {
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as RequestError] : []));
  const done = `${verb} ${countText(results.length - errors.length, 'task')}.`;
  return errors[0] === undefined ? done : `${done} ${errors.length} skipped: ${errors[0].message}`;
}

/** The body of a bulk change. */
export interface BulkChange extends RetryFlags {
  readonly do: 'retry' | 'cancel' | 'move' | 'delete';
  readonly filter: Filter;
  readonly to?: string;
  readonly once?: 'too';
  readonly perSecond?: number;
  readonly limit?: number;
  readonly upTo?: number | undefined;
  readonly taskIds?: readonly string[] | undefined;
  readonly listIds?: true;
}

/** The command counts the tasks again, and asks for confirmation. */
export function changeTasks(body: BulkChange): Change<ChangeProgress> {
  const { do: verb, filter, once, upTo: _, taskIds: __, listIds: ___, ...flags } = body;
  return define({
    request: write('POST', ['tasks', 'change'], body),
    addsWork: true,
    command: toCommand([`tasks ${verb}`], toFilterFields(filter), { includeOnce: once !== undefined }, flags),
  });
}

function toHoldCommand(noun: string, name: string, hold: Hold, verb = 'pause'): string {
  return toCommand([`${noun} ${hold ? verb : 'resume'}`, name], hold || {});
}

function toHold(paused: QueueSummary['paused']): Hold {
  return paused !== undefined && { reason: paused.reason };
}

export function pauseQueue({ queue, paused: before }: Pick<QueueSummary, 'queue' | 'paused'>, paused: Hold): Change {
  return define({
    request: write('PATCH', ['queues', queue], { paused }),
    command: toHoldCommand('queues', queue, paused),
    done: () => `Queue ${queue} ${paused ? 'paused' : 'resumed'}.`,
    undo: () => pauseQueue({ queue }, toHold(before)),
  });
}

export function limitQueue({ queue, limit: before }: Pick<QueueSummary, 'queue' | 'limit'>, limit: Setting): Change {
  return define({
    request: write('PATCH', ['queues', queue], { limit }),
    command: toCommand(['queues set', queue], { limit: limit === false ? 'none' : limit }),
    done: () => `Concurrency limit for queue ${queue} ${limit === false ? 'removed' : `set to ${limit}`}.`,
    undo: () => limitQueue({ queue }, before ?? false),
  });
}

export function setLatencyThreshold(
  { queue, lateMs: before }: Pick<QueueSummary, 'queue' | 'lateMs'>,
  lateMs: Setting,
): Change {
  return define({
    request: write('PATCH', ['queues', queue], { lateMs }),
    command: toCommand(['queues set', queue], { late: lateMs === false ? 'none' : formatExactDuration(lateMs) }),
    done: () =>
      `Latency threshold for queue ${queue} set to ${lateMs === false ? 'the default' : formatExactDuration(lateMs)}.`,
    undo: () => setLatencyThreshold({ queue }, before ?? false),
  });
}

export function pauseHandler(
  { handler, paused: before }: Pick<HandlerSummary, 'handler' | 'paused'>,
  paused: Hold,
): Change {
  return define({
    request: write('PATCH', ['handlers', handler], { paused }),
    command: toHoldCommand('handlers', handler, paused),
    done: () => `Handler ${handler} ${paused ? 'paused' : 'resumed'}.`,
    undo: () => pauseHandler({ handler }, toHold(before)),
  });
}

type Drain = false | { readonly reason?: string | undefined; readonly forMs?: number | undefined };

export function drainHost({ host, drain: before }: HostSettings, drain: Drain): Change {
  return define({
    request: write('PATCH', ['hosts', host], { drain }),
    command: toHoldCommand('hosts', host, drain && { reason: drain.reason }, 'drain'),
    done: () => `Host ${host} ${drain ? 'drained' : 'resumed'}.`,
    undo: () => {
      const forMs = before?.until === undefined ? undefined : before.until - Date.now();
      return drainHost({ host }, before !== undefined && (forMs ?? 1) > 0 && { reason: before.reason, forMs });
    },
  });
}

/** A concurrency key such as `customer:42`, or a family such as `customer`, with its own limit. */
export interface LimitedName {
  readonly name: string;
  readonly own?: number | undefined;
}

export function limitKeys({ name, own }: LimitedName, limit: Setting): Change {
  return define({
    request: write('PATCH', ['keys', name], { limit }),
    command: toCommand(['keys set', name], { limit: limit === false ? 'none' : limit }),
    done: () => `Concurrency limit for ${name} ${limit === false ? 'removed' : `set to ${limit}`}.`,
    undo: () => limitKeys({ name }, own ?? false),
  });
}

export interface RateTarget {
  readonly kind: 'queue' | 'handler' | 'key';
  readonly name: string;
}

interface Rate {
  readonly rate: string;
  readonly burst?: number | undefined;
}

export interface RevisedRate extends Rate {
  readonly revision: string;
}

/** Without `next`, removes the limit. It is refused unless the limit is still `before`. */
export function setRate(
  { kind, name }: RateTarget,
  next: Rate | undefined,
  before: RevisedRate | undefined,
): Change<RevisedRate> {
  const body = next && { rate: next.rate, burst: next.burst };
  return define({
    request: write(body ? 'PUT' : 'DELETE', ['rates', kind, name], { ...body, revision: before?.revision ?? null }),
    command: toCommand([`${kind}s set`, name], body ?? { rate: 'none' }),
    done: () => `Rate limit for ${kind} ${name} ${body ? `set to ${body.rate}` : 'removed'}.`,
    undo: (set) => setRate({ kind, name }, before, next && set),
  });
}

export function setWeight(fairnessKey: string, weight: Setting, before?: number): Change<{ readonly weight: number }> {
  return define({
    request: write('PATCH', ['weights', fairnessKey], { weight }),
    command: toCommand(
      weight === false ? ['weights remove', fairnessKey] : ['weights set', fairnessKey, String(weight)],
    ),
    done: (set) => `Weight of ${fairnessKey} set to ${set.weight}.`,
    undo: () => setWeight(fairnessKey, before ?? false),
  });
}

export function closeBreaker({ kind, name }: { readonly kind: string; readonly name: string }): Change {
  return define({
    request: write('POST', ['breakers', kind, name, 'close'], {}),
    command: toCommand(['breakers close', kind, name]),
    done: () => `Circuit breaker of ${kind} ${name} closed.`,
  });
}

export function emitEvent(event: string, payload: unknown): Change<Emitted> {
  return define({
    request: write('POST', ['emits'], { event, payload: payload ?? null }),
    addsWork: true,
    command: toCommand(['events emit', event], { payload: JSON.stringify(payload) }),
    done: ({ tasks }) => `Event ${event} emitted to ${countText(tasks.length, 'subscriber')}.`,
  });
}

export function unsubscribe(event: string, handler: string): Change {
  return define({
    request: write('DELETE', ['subscriptions', event, handler]),
    command: toCommand(['events unsubscribe', event, handler]),
    done: () => `Handler ${handler} unsubscribed from ${event}.`,
  });
}

export function putSchedule(name: string, body: object): Change {
  return define({ request: write('PUT', ['schedules', name], body), done: () => `Schedule ${name} saved.` });
}

export function deleteSchedule(name: string): Change {
  return define({
    request: write('DELETE', ['schedules', name]),
    command: toCommand(['schedules delete', name]),
    done: () => `Schedule ${name} deleted.`,
  });
}

export function runSchedule({
  name,
  manualRuns,
}: Pick<ScheduleReport, 'name' | 'manualRuns'>): Change<{ readonly joined?: true }> {
  return define({
    request: write('POST', ['schedules', name, 'run'], {}),
    addsWork: true,
    shown: manualRuns,
    done: ({ joined }) =>
      joined
        ? `Nothing submitted: another task holds the deduplication key of ${name}.`
        : `Submitted a run of ${name}.`,
  });
}

export function pauseSchedule(name: string, verb: 'pause' | 'resume'): Change {
  return define({ request: write('POST', ['schedules', name, verb], {}), done: () => `Schedule ${name} ${verb}d.` });
}

export function backfillSchedule(
  name: string,
  body: { readonly from: string; readonly until: string; readonly parallel?: number },
): Change<Backfill> {
  return define({
    request: write('POST', ['schedules', name, 'backfill'], body),
    addsWork: true,
    command: toCommand(['schedules backfill', name], { from: body.from, to: body.until, parallel: body.parallel }),
  });
}

/** The revision of a fleet that the page has shown. */
type ShownFleet = Pick<FleetReport, 'name' | 'revision'>;

export function scaleFleet(
  { name, revision }: ShownFleet,
  body: {
    readonly workers: number | { readonly min: number; readonly max: number };
    readonly comment: string | undefined;
  },
): Change {
  const { workers, comment } = body;
  const size = typeof workers === 'number' ? `${workers}` : `${workers.min}..${workers.max}`;
  return define({
    request: write('POST', ['fleets', name, 'scale'], { ...body, revision }),
    command: toCommand(['fleet scale', name, size], { comment }),
  });
}

export function rollBackFleet(
  { name, revision }: ShownFleet,
  body: { readonly to: number; readonly comment: string | undefined },
): Change {
  return define({
    request: write('POST', ['fleets', name, 'rollback'], { ...body, revision }),
    command: toCommand(['fleet rollback', name], body),
  });
}

interface TokenRequest {
  readonly name: string;
  readonly may: readonly string[];
  readonly queues?: readonly string[];
  readonly expiresInMs?: number;
}

export function createToken(body: TokenRequest): Change<CreatedToken> {
  const { name, may, queues, expiresInMs } = body;
  const flags = { may: may.join(), queue: queues?.join(), expires: expiresInMs && formatExactDuration(expiresInMs) };
  return define({
    request: write('POST', ['tokens'], body),
    addsWork: true,
    command: toCommand(['token create', name], flags),
  });
}

export function revokeToken(name: string): Change {
  return define({
    request: write('DELETE', ['tokens', name]),
    command: toCommand(['token revoke', name]),
    done: () => `API key ${name} revoked.`,
  });
}

export function handOverToken(name: string, owner: string): Change {
  return define({
    request: write('PATCH', ['tokens', name], { owner }),
    command: toCommand(['token hand-over', name, owner]),
    done: () => `API key ${name} handed over to ${owner}.`,
  });
}

export function changeAccess(
  name: string,
  verb: 'sign-out' | 'remove' | 'readmit',
  body: { readonly handOverTo: string | undefined },
): Change<PersonReport | Removal> {
  return define({ request: write('POST', ['people', name, verb], body) });
}
