import type { Right } from '@reeve/console/rights';

/** A queue, with a task, a workflow, a failure and a rate limit in it. */
export interface Target {
  readonly queue: string;
  readonly taskId: string;
  readonly workflowId: string;
  /** A task whose payload has a sensitive value. */
  readonly sensitiveId: string;
  /** No task has this id yet. */
  readonly newId: string;
}

interface Request {
  /** Replaces the route's URL, in which `:id` is the task and other parameters are the queue's name. */
  readonly url?: string;
  readonly body?: object;
  /** Text that a list has only if it includes the queue. Default: the queue's name. */
  readonly trace?: string;
}

/**
 * What happens to a caller who holds the rights only in some queues:
 * - `cluster`: refused.
 * - `queue`: refused unless the request is about one of those queues.
 * - `list`: answered, without the other queues.
 * - `free`: answered, because the request is about no queue.
 */
type Reach = 'cluster' | 'queue' | 'list' | 'free';

export interface Row {
  /** `METHOD PATH`, then a remark if the route has several rows. A path without a slash is below `/api/v1/`. */
  readonly call: string;
  /** The rights that are all needed, or the credentials that stand in for rights. */
  readonly needs: readonly Right[] | 'nothing' | 'any caller' | 'task token';
  readonly reach: Reach;
  readonly isOnApiPort: boolean;
  /** Refuses a user, whatever their rights. */
  readonly isForKeys: boolean;
  readonly build: (target: Target) => Request;
}

type Flag = 'api port' | 'keys only';

function row(call: string, [needs, reach, ...flags]: [Row['needs'], Reach, ...Flag[]], build?: Row['build']): Row {
  const [isOnApiPort, isForKeys] = [flags.includes('api port'), flags.includes('keys only')];
  return {
    call,
    needs,
    reach,
    isOnApiPort,
    isForKeys,
    build: build ?? (() => ({})),
  };
}

const API = 'api port';
const task = ({ queue }: Target) => ({ handler: 'none', queue });
const command = ({ queue }: Target) => ({ argv: ['true'], queue });
const define = (step: object) => ({ version: 3, steps: { only: { task: step } } });
const workflow = ({ queue }: Target, step: object) => ({ name: 'flow', queue, workflow: define(step) });
const retryUrl = ({ workflowId }: Target) => `workflows/${workflowId}/retry`;

/** Written from the manual, and deliberately not derived from the definitions of the routes. */
// biome-ignore format: one row per line
export const TABLE: readonly Row[] = [
  row('GET /healthz', ['nothing', 'free', API]),
  row('GET /assets/:name', ['nothing', 'free']),
  row('GET /clients/:name', ['nothing', 'free']),
  row('OPTIONS *', ['nothing', 'free', API]),
  row('POST session', ['nothing', 'free'], () => ({ body: { key: '' } })),
  row('GET oidc/start', ['nothing', 'free']),
  row('GET oidc/callback', ['nothing', 'free']),
  row('GET session/methods', ['nothing', 'free']),
  row('GET session', ['any caller', 'free']),
  row('DELETE session', ['any caller', 'free']),
  row('GET openapi.json', [['read'], 'free']),
  row('GET /metrics', [['read'], 'cluster']),
  row('GET events', [['read'], 'cluster']),

  row('GET browser/stream', ['task token', 'free', API]),
  row('POST browser/signals/:name', ['task token', 'free', API]),
  row('POST browser/cancel', ['task token', 'free', API]),

  row('GET overview', [['read'], 'cluster']),
  row('GET workers', [['read'], 'cluster']),
  row('GET masters', [['read'], 'cluster']),
  row('GET coordinators', [['read'], 'cluster']),
  row('PATCH hosts/:name', [['operate'], 'cluster']),
  row('GET statistics', [['read'], 'list'], () => ({ url: 'statistics?by=queue' })),

  row('GET fleets', [['read'], 'cluster']),
  row('GET fleets/:name', [['read'], 'cluster']),
  row('GET fleets/:name/logs', [['payloads'], 'cluster']),
  row('POST fleets/:name/scale', [['operate'], 'cluster']),
  row('POST fleets/:name/rollback', [['operate'], 'cluster']),

  row('GET schedules', [['read'], 'cluster']),
  row('GET schedules/:name', [['read'], 'cluster']),
  row('GET schedules/:name/next', [['read'], 'cluster']),
  row('POST schedules/:name/run', [['operate'], 'cluster']),
  row('POST schedules/:name/backfill', [['operate'], 'cluster']),
  row('POST schedules/:name/pause', [['operate'], 'cluster']),
  row('POST schedules/:name/resume', [['operate'], 'cluster']),
  row('PUT schedules/:name', [['operate', 'submit'], 'cluster'], (on) => ({ body: { cron: '0 0 29 2 *', task: task(on) } })),
  row('PUT schedules/:name for a command', [['operate', 'submit', 'commands'], 'cluster'], (on) => ({ body: { cron: '0 0 29 2 *', task: command(on) } })),
  row('DELETE schedules/:name', [['operate'], 'cluster']),

  row('GET queues', [['read'], 'list']),
  row('GET queues/:name/tenants', [['read'], 'queue']),
  row('GET queues/:name/counts', [['read'], 'queue']),
  row('PATCH queues/:name', [['operate'], 'queue'], () => ({ body: { limit: 5 } })),
  row('GET rates', [['read'], 'list']),
  row('PUT rates/:kind/:name', [['operate'], 'queue'], ({ queue }) => ({ url: `rates/queue/${queue}`, body: { rate: '5/s' } })),
  row('PUT rates/:kind/:name for a handler', [['operate'], 'cluster'], () => ({ url: 'rates/handler/other', body: { rate: '5/s' } })),
  row('DELETE rates/:kind/:name', [['operate'], 'queue'], ({ queue }) => ({ url: `rates/queue/${queue}` })),
  row('DELETE rates/:kind/:name for a key', [['operate'], 'cluster'], () => ({ url: 'rates/key/other' })),
  row('GET breakers', [['read'], 'cluster']),
  row('PUT breakers/:kind/:name', [['operate'], 'cluster'], () => ({ url: 'breakers/key/other', body: {} })),
  row('POST breakers/:kind/:name/close', [['operate'], 'cluster'], () => ({ url: 'breakers/key/other/close' })),
  row('DELETE breakers/:kind/:name', [['operate'], 'cluster'], () => ({ url: 'breakers/key/other' })),
  row('GET keys', [['read'], 'cluster']),
  row('PATCH keys/:name', [['operate'], 'cluster']),
  row('GET handlers', [['read'], 'cluster']),
  row('PATCH handlers/:name', [['operate'], 'cluster']),
  row('POST emits', [['submit'], 'queue', API], ({ queue }) => ({ body: { event: queue } })),
  row('GET subscriptions', [['read'], 'cluster']),
  row('DELETE subscriptions/:event/:name', [['operate'], 'cluster']),
  row('GET weights', [['read'], 'cluster']),
  row('GET shares', [['read'], 'cluster']),
  row('PATCH weights/:name', [['operate'], 'cluster']),

  row('GET tasks', [['read'], 'list']),
  row('GET tasks by id', [['read'], 'list'], ({ taskId }) => ({ url: `tasks?id=${taskId}` })),
  row('GET tasks by text', [['read', 'payloads'], 'list'], () => ({ url: 'tasks?text=secret' })),
  row('GET tasks by words', [['read'], 'list'], () => ({ url: 'tasks?search=none' })),
  row('GET tasks by output', [['read', 'payloads'], 'free'], () => ({ url: 'tasks?cause=a.b' })),
  row('GET tasks/groups', [['read'], 'list'], () => ({ url: 'tasks/groups?by=queue' })),
  row('GET tasks/counts', [['read'], 'list'], ({ queue }) => ({ url: `tasks/counts?queue=${queue}`, trace: '"failed":1' })),
  row('GET tasks/previews', [['payloads'], 'list'], ({ taskId }) => ({ url: `tasks/previews?id=${taskId}` })),
  row('GET tasks/find', [['read'], 'list', API], ({ queue }) => ({ url: `tasks/find?handler=none&unique=${queue}` })),
  row('GET failures', [['read'], 'list'], () => ({ trace: '"tasks":2' })),
  row('GET tasks/:id', [['read'], 'queue', API]),
  row('GET tasks/:id/children', [['read'], 'list'], ({ workflowId }) => ({ url: `tasks/${workflowId}/children` })),
  row('GET tasks/:id/steps', [['read'], 'queue', API]),
  row('GET tasks/:id/value', [['payloads'], 'queue', API], ({ taskId }) => ({ url: `tasks/${taskId}/value?of=payload` })),
  row('GET tasks/:id/value if sensitive', [['payloads', 'reveal'], 'queue', API], (on) => ({ url: `tasks/${on.sensitiveId}/value?of=payload` })),
  row('GET tasks/:id/value masked', [['payloads'], 'queue', API], (on) => ({ url: `tasks/${on.sensitiveId}/value?of=payload&masked=true` })),
  row('GET tasks/:id/logs', [['payloads'], 'queue']),
  row('GET tasks/:id/stream', [['payloads'], 'queue', API]),
  row('GET workflows', [['read'], 'list']),
  row('GET workflows/:id', [['read'], 'queue'], ({ workflowId }) => ({ url: `workflows/${workflowId}` })),

  row('POST tasks/:id/tokens', [['payloads'], 'queue', API, 'keys only']),
  row('POST tasks/:id/tokens with signals', [['payloads', 'submit'], 'queue', API, 'keys only'], () => ({ body: { signals: ['go'] } })),
  row('POST tasks/:id/tokens with cancel', [['payloads', 'operate'], 'queue', API, 'keys only'], () => ({ body: { cancel: true } })),
  row('POST tasks', [['submit'], 'queue', API], (on) => ({ body: task(on) })),
  row('POST tasks for a command', [['submit', 'commands'], 'queue', API], (on) => ({ body: command(on) })),
  row('PUT tasks/:id', [['submit'], 'queue', API], (on) => ({ url: `tasks/${on.newId}`, body: task(on) })),
  row('PUT tasks/:id for a command', [['submit', 'commands'], 'queue', API], (on) => ({ url: `tasks/${on.newId}`, body: command(on) })),
  row('POST tasks/batch', [['submit'], 'queue', API], (on) => ({ body: { tasks: [task(on)] } })),
  row('POST tasks/batch for a command', [['submit', 'commands'], 'queue', API], (on) => ({ body: { tasks: [command(on)] } })),
  row('POST tasks/:id/signals/:name', [['submit'], 'queue', API]),
  row('POST tasks/:id/cancel', [['operate'], 'queue', API]),
  row('POST tasks/:id/start', [['operate'], 'queue']),
  row('POST tasks/:id/retry', [['operate'], 'queue', API]),
  row('DELETE tasks/:id', [['operate'], 'queue']),
  row('POST tasks/change', [['operate'], 'list'], ({ queue }) => ({ body: { do: 'cancel', filter: { queue }, dryRun: true } })),
  row('POST tasks/change to move', [['operate'], 'queue'], ({ queue }) => ({ body: { do: 'move', to: queue, filter: { queue }, dryRun: true } })),
  row('POST workflows', [['submit'], 'queue'], (on) => ({ body: workflow(on, task(on)) })),
  row('POST workflows with a command', [['submit', 'commands'], 'queue'], (on) => ({ body: workflow(on, command(on)) })),
  row('POST workflows/:id/retry', [['operate'], 'queue'], (on) => ({ url: retryUrl(on) })),
  row('POST workflows/:id/retry with a definition', [['operate', 'submit'], 'queue'], (on) => ({ url: retryUrl(on), body: { workflow: define(task(on)) } })),
  row('POST workflows/:id/retry with a command', [['operate', 'submit', 'commands'], 'queue'], (on) => ({ url: retryUrl(on), body: { workflow: define(command(on)) } })),

  row('POST workers', [['work'], 'queue', API], ({ queue }) => ({ body: { protocol: 2, handlers: ['other'], queues: [queue] } })),
  row('POST workers/:id/turn', [['work'], 'free', API]),
  row('POST workers/:id/upload', [['work'], 'free', API]),
  row('POST workers/:id/download', [['work'], 'free', API]),
  row('DELETE workers/:id', [['work'], 'free', API]),

  row('GET tokens', [['admin'], 'cluster']),
  row('POST tokens', [['admin'], 'cluster'], () => ({ body: { name: 'made', may: ['admin'] } })),
  row('POST tokens that may operate', [['admin', 'operate'], 'cluster'], () => ({ body: { name: 'made', may: ['operate'] } })),
  row('POST tokens that may reveal', [['admin', 'payloads', 'reveal'], 'cluster'], () => ({ body: { name: 'made', may: ['payloads', 'reveal'] } })),
  row('DELETE tokens/:name', [['admin'], 'cluster']),
  row('PATCH tokens/:name', [['admin'], 'cluster'], () => ({ body: { owner: 'grace' } })),
  row('GET people', [['admin'], 'cluster']),
  row('GET people/:name', [['admin'], 'cluster']),
  row('POST people/:name/sign-out', [['admin'], 'cluster']),
  row('POST people/:name/remove', [['admin'], 'cluster']),
  row('POST people/:name/readmit', [['admin'], 'cluster']),
  row('GET audit', [['admin'], 'cluster']),
];
