import type { AuditAction } from '@reeve/tasks/audit';

/** How a command that changes something appears in the audit log. */
export interface AuditedCommand {
  readonly action: AuditAction;
  /** The kind of the objects that its first argument names. */
  readonly kind?: string;
  /** The options to record. Any other may hold a payload or a secret. */
  readonly options?: readonly string[];
  /** The action when it selects tasks by a filter. */
  readonly bulk?: AuditAction;
  /** Returns its objects and details, if the first argument does not say it all. */
  readonly describe?: (args: readonly unknown[]) => { readonly names?: readonly string[]; readonly about?: object };
  /** It is recorded in the default namespace. */
  readonly isClusterWide?: true;
}

const RETRY = ['fresh', 'from', 'fromRelease', 'keep', 'repeatCaught', 'force', 'includeOnce'];
const RATE = ['rate', 'burst'];
const BREAKER: Pick<AuditedCommand, 'kind' | 'describe'> = {
  kind: 'breaker',
  describe: ([kind, name]) => ({ names: [name as string], about: { kind } }),
};

/** Records a digest identity by its user name only, because the rest is a password or its hash. */
const describeRole: AuditedCommand['describe'] = ([role, identities]) => ({
  names: (identities as string[]).map((identity) => identity.trim().replace(/^(digest:[^:]*):.*/s, '$1')),
  about: { role },
});

/** By the name of the command. `tasks signal` is absent, because a signal's own transaction records it. */
export const AUDITED_COMMANDS: ReadonlyMap<string, AuditedCommand> = new Map(
  Object.entries<AuditedCommand>({
    'token create': { action: 'key.create', kind: 'key', options: ['may', 'queue', 'expires'] },
    'token revoke': { action: 'key.revoke', kind: 'key' },
    'token hand-over': { action: 'key.hand-over', kind: 'key', describe: ([, owner]) => ({ about: { owner } }) },
    'console link': { action: 'link.create', options: ['view'] },
    'console sign-out': { action: 'session.sign-out', kind: 'user', options: ['handOverTo'] },
    'access remove': { action: 'user.remove', kind: 'user', options: ['handOverTo'] },
    'access readmit': { action: 'user.readmit', kind: 'user' },
    'access grant': { action: 'role.grant', kind: 'identity', describe: describeRole },
    'access revoke': { action: 'role.revoke', kind: 'identity', describe: describeRole },
    'access apply': { action: 'role.apply' },
    'notify add': { action: 'webhook.add', kind: 'webhook', options: ['when'] },
    'notify remove': { action: 'webhook.remove', kind: 'webhook' },
    'notify secret': { action: 'webhook.secret', options: ['new'] },
    'namespaces create': { action: 'namespace.create', kind: 'namespace', isClusterWide: true },
    'namespaces delete': { action: 'namespace.delete', kind: 'namespace', isClusterWide: true },
    'namespaces limit': {
      action: 'namespace.limit',
      kind: 'namespace',
      options: ['tasks', 'bytes', 'workers'],
      isClusterWide: true,
    },
    'tasks cancel': { action: 'task.cancel', bulk: 'tasks.cancel', kind: 'task', options: ['cascade', 'force'] },
    'tasks retry': { action: 'task.retry', bulk: 'tasks.retry', kind: 'task', options: RETRY },
    'tasks move': { action: 'task.move', bulk: 'tasks.move', kind: 'task', options: ['to'] },
    'tasks repin': { action: 'task.repin', bulk: 'tasks.repin', kind: 'task', options: ['to', 'unpin', 'force'] },
    'tasks delete': { action: 'task.delete', bulk: 'tasks.delete', kind: 'task' },
    'tasks start': { action: 'task.start', kind: 'task' },
    'workflows retry': { action: 'task.retry', kind: 'task', options: RETRY },
    'schedules put': { action: 'schedule.put', kind: 'schedule', options: ['cron', 'every', 'queue'] },
    'schedules apply': { action: 'schedule.apply', kind: 'file', options: ['prune', 'source'] },
    'schedules import crontab': { action: 'schedule.apply', kind: 'file', options: ['prune', 'source'] },
    'schedules run': { action: 'schedule.run', kind: 'schedule' },
    'schedules backfill': { action: 'schedule.backfill', kind: 'schedule', options: ['from', 'until', 'rerun'] },
    'schedules pause': { action: 'schedule.pause', kind: 'schedule' },
    'schedules resume': { action: 'schedule.resume', kind: 'schedule', options: ['missed'] },
    'schedules delete': { action: 'schedule.delete', kind: 'schedule', options: ['cancelTasks'] },
    'queues pause': { action: 'queue.pause', kind: 'queue', options: ['reason'] },
    'queues resume': { action: 'queue.resume', kind: 'queue' },
    'queues set': { action: 'queue.update', kind: 'queue', options: ['limit', 'maxBacklog', 'late', ...RATE] },
    'handlers pause': { action: 'handler.pause', kind: 'handler', options: ['reason'] },
    'handlers resume': { action: 'handler.resume', kind: 'handler' },
    'handlers set': { action: 'handler.update', kind: 'handler', options: ['maxFailureRate', ...RATE] },
    'events unsubscribe': {
      action: 'subscription.remove',
      kind: 'handler',
      describe: ([event, handler]) => ({ names: [handler as string], about: { event } }),
    },
    'weights set': { action: 'weight.set', kind: 'tenant', describe: ([, weight]) => ({ about: { weight } }) },
    'weights remove': { action: 'weight.remove', kind: 'tenant' },
    'keys set': { action: 'limit.set', kind: 'limit', options: ['limit', ...RATE] },
    'keys release': { action: 'limit.remove', kind: 'limit' },
    'breakers set': { action: 'breaker.set', ...BREAKER, options: ['failures', 'backoff', 'backoffMax'] },
    'breakers close': { action: 'breaker.close', ...BREAKER },
    'breakers remove': { action: 'breaker.remove', ...BREAKER },
    'hosts drain': { action: 'host.drain', kind: 'host', options: ['for', 'reason'] },
    'hosts resume': { action: 'host.resume', kind: 'host' },
    'fleet apply': { action: 'fleet.apply', kind: 'file' },
    'fleet scale': { action: 'fleet.scale', kind: 'fleet', describe: ([, workers]) => ({ about: { workers } }) },
    'fleet rollback': { action: 'fleet.rollback', kind: 'fleet', options: ['to'] },
    'fleet delete': { action: 'fleet.delete', kind: 'fleet' },
    'outbox retry': { action: 'outbox.retry', kind: 'task', options: ['all'] },
    'outbox discard': { action: 'outbox.discard', kind: 'task', options: ['all'] },
    'config set': {
      action: 'config.set',
      kind: 'setting',
      options: ['under'],
      // Record only the keys, because the values may be secret.
      describe: ([words]) => ({
        names: (words as string[]).map((word) => word.slice(0, Math.max(0, word.indexOf('=')))),
      }),
    },
    'config delete': { action: 'config.delete', kind: 'setting', options: ['recursive'] },
    'config rollback': { action: 'config.rollback', kind: 'setting', options: ['to'] },
    'history disable': { action: 'history.disable', options: ['forget'], isClusterWide: true },
    'history accept-loss': { action: 'history.accept-loss' },
  }),
);
