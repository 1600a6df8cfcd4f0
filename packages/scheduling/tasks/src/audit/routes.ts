import type { AuditAction } from './actions.ts';
import type { AuditDetails, AuditEvent } from './entry.ts';

type Choice = AuditAction | ((about: AuditDetails) => AuditAction);

/** Chooses by a setting that is `false` to switch it off. */
function bySetting(name: string, [on, off, other]: readonly [AuditAction, AuditAction, AuditAction]): Choice {
  return (about) => {
    if (about[name] === undefined) return other;
    return about[name] === false || about[name] === null ? off : on;
  };
}

const BULK: readonly AuditAction[] = ['tasks.cancel', 'tasks.retry', 'tasks.move', 'tasks.delete'];

/** The action of each route that changes something, the kind of its object, and the detail that names that. */
const ROUTES: ReadonlyMap<string, readonly [Choice, string?, string?]> = new Map(
  Object.entries<readonly [Choice, string?, string?]>({
    'POST /session': ['session.sign-in'],
    'POST /tokens': ['key.create', 'key'],
    'DELETE /tokens/{name}': ['key.revoke', 'key'],
    'PATCH /tokens/{name}': ['key.hand-over', 'key'],
    'POST /people/{name}/sign-out': ['session.sign-out', 'user'],
    'POST /people/{name}/remove': ['user.remove', 'user'],
    'POST /people/{name}/readmit': ['user.readmit', 'user'],
    'POST /tasks': ['task.submit', 'handler'],
    'PUT /tasks/{id}': ['task.submit', 'handler'],
    'POST /tasks/batch': ['task.submit', 'handler'],
    'POST /workflows': ['task.submit', 'workflow'],
    'POST /emits': ['event.emit', 'event'],
    'DELETE /subscriptions/{event}/{name}': ['subscription.remove', 'handler'],
    'POST /tasks/change': [(about) => BULK.find((action) => action === `tasks.${about.do}`) ?? 'api.request'],
    'DELETE /tasks/{id}': ['task.delete', 'task', 'id'],
    'POST /tasks/{id}/cancel': ['task.cancel', 'task', 'id'],
    'POST /tasks/{id}/start': ['task.start', 'task', 'id'],
    'POST /tasks/{id}/retry': ['task.retry', 'task', 'id'],
    'POST /workflows/{id}/retry': ['task.retry', 'task', 'id'],
    'POST /tasks/{id}/signals/{name}': ['task.signal', 'task', 'id'],
    'POST /browser/signals/{name}': ['task.signal', 'task', 'id'],
    'POST /browser/cancel': ['task.cancel', 'task', 'id'],
    'PATCH /queues/{name}': [bySetting('paused', ['queue.pause', 'queue.resume', 'queue.update']), 'queue'],
    'PATCH /handlers/{name}': [bySetting('paused', ['handler.pause', 'handler.resume', 'handler.update']), 'handler'],
    'PATCH /hosts/{name}': [bySetting('drain', ['host.drain', 'host.resume', 'host.drain']), 'host'],
    'PATCH /keys/{name}': [bySetting('limit', ['limit.set', 'limit.remove', 'limit.set']), 'limit', 'key'],
    'PATCH /weights/{name}': [
      bySetting('weight', ['weight.set', 'weight.remove', 'weight.set']),
      'tenant',
      'fairnessKey',
    ],
    'PUT /breakers/{kind}/{name}': ['breaker.set', 'breaker'],
    'DELETE /breakers/{kind}/{name}': ['breaker.remove', 'breaker'],
    'POST /breakers/{kind}/{name}/close': ['breaker.close', 'breaker'],
    'PUT /rates/{kind}/{name}': ['rate.set', 'rate'],
    'DELETE /rates/{kind}/{name}': ['rate.remove', 'rate'],
    'PUT /schedules/{name}': ['schedule.put', 'schedule'],
    'DELETE /schedules/{name}': ['schedule.delete', 'schedule'],
    'POST /schedules/{name}/run': ['schedule.run', 'schedule'],
    'POST /schedules/{name}/backfill': ['schedule.backfill', 'schedule'],
    'POST /schedules/{name}/pause': ['schedule.pause', 'schedule'],
    'POST /schedules/{name}/resume': ['schedule.resume', 'schedule'],
    'POST /fleets/{name}/scale': ['fleet.scale', 'fleet'],
    'POST /fleets/{name}/rollback': ['fleet.rollback', 'fleet'],
  }),
);

/** Derives the action and the object of an HTTP request from its route and details. */
export function describeRoute(call: string, about: AuditDetails): Pick<AuditEvent, 'action' | 'object'> {
  const [choice = 'api.request', kind, field = kind] = ROUTES.get(call) ?? [];
  if (choice === 'task.submit' && typeof about.command === 'string')
    return { action: 'command.submit', object: `command:${about.command}` };
  const name = field === undefined ? undefined : (about[field] ?? (field === 'id' ? undefined : about.name));
  return {
    action: typeof choice === 'function' ? choice(about) : choice,
    ...(typeof name === 'string' && { object: `${kind}:${name}` }),
  };
}
