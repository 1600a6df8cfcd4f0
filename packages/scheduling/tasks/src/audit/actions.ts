/** Categories share the space of the log, and a full log shortens the largest one. So a flood evicts only its own kind. */
export const AUDIT_CATEGORIES = [
  'access',
  'changes',
  'sessions',
  'commands',
  'tasks',
  'bulk',
  'signals',
  'reveals',
  'submits',
  'unverified',
  'failures',
  'refusals',
  'anonymous',
  'gaps',
] as const;

export type AuditCategory = (typeof AUDIT_CATEGORIES)[number];

/** `unknown`: the request was interrupted or timed out, and may have taken effect. */
export const AUDIT_OUTCOMES = ['ok', 'refused', 'failed', 'unknown'] as const;

export type AuditOutcome = (typeof AUDIT_OUTCOMES)[number];

/** The name of a client without valid credentials. */
export const ANONYMOUS = 'anonymous';

const ACTIONS = {
  access: [
    ...(['key.create', 'key.revoke', 'link.create', 'role.grant', 'role.revoke', 'role.apply'] as const),
    ...(['key.hand-over', 'user.remove', 'user.readmit'] as const),
    ...(['webhook.add', 'webhook.remove', 'webhook.secret', 'namespace.create', 'namespace.delete'] as const),
  ],
  changes: [
    ...(['task.delete', 'tasks.cancel', 'tasks.retry', 'tasks.move', 'tasks.repin', 'tasks.delete'] as const),
    ...(['queue.pause', 'queue.resume', 'queue.update', 'handler.pause', 'handler.resume', 'handler.update'] as const),
    ...(['schedule.put', 'schedule.apply', 'schedule.run', 'schedule.backfill', 'schedule.delete'] as const),
    ...(['schedule.pause', 'schedule.resume', 'host.drain', 'host.resume', 'namespace.limit'] as const),
    ...(['limit.set', 'limit.remove', 'rate.set', 'rate.remove', 'weight.set', 'weight.remove'] as const),
    ...(['breaker.set', 'breaker.remove', 'breaker.close', 'subscription.remove'] as const),
    ...(['fleet.apply', 'fleet.scale', 'fleet.rollback', 'fleet.delete', 'outbox.retry', 'outbox.discard'] as const),
    ...(['config.set', 'config.delete', 'config.rollback', 'history.disable', 'history.accept-loss'] as const),
    'api.request',
  ],
  sessions: ['session.sign-in', 'session.sign-out'],
  commands: ['command.submit'],
  tasks: ['task.cancel', 'task.retry', 'task.start', 'task.move', 'task.repin'],
  signals: ['task.signal'],
  reveals: ['task.reveal', 'schedule.reveal'],
  submits: ['task.submit', 'event.emit'],
  gaps: ['audit.gap'],
} as const satisfies Partial<Record<AuditCategory, readonly string[]>>;

export type AuditAction = (typeof ACTIONS)[keyof typeof ACTIONS][number];

const CATEGORY_BY_ACTION: ReadonlyMap<string, AuditCategory> = new Map(
  Object.entries(ACTIONS).flatMap(([category, actions]) => actions.map((one) => [one, category as AuditCategory])),
);

export const AUDIT_ACTIONS = [...CATEGORY_BY_ACTION.keys()].toSorted() as readonly AuditAction[];

/** The categories that an entry of any action can have, because of its outcome or its sender. */
const UNSUCCESSFUL: readonly AuditCategory[] = ['failures', 'refusals', 'anonymous'];

interface Classified {
  readonly by: string;
  readonly action: string;
  readonly outcome: AuditOutcome;
  readonly unverified?: true;
  readonly taskIds?: readonly string[] | undefined;
}

export function categorize({ by, action, outcome, unverified, taskIds }: Classified): AuditCategory {
  if (outcome === 'refused' || outcome === 'failed') {
    if (by === ANONYMOUS) return 'anonymous';
    return outcome === 'refused' ? 'refusals' : 'failures';
  }
  // Applications can send signals and cancellations at any rate and under any name, so they must not evict verified
  // entries.
  if (unverified && (action === 'task.signal' || action === 'task.cancel')) return 'unverified';
  return taskIds === undefined ? (CATEGORY_BY_ACTION.get(action) ?? 'changes') : 'bulk';
}

/** Returns the categories in which entries of these actions can be. */
export function findCategories(actions: readonly string[]): readonly AuditCategory[] {
  const own = actions.map((action) => CATEGORY_BY_ACTION.get(action) ?? 'changes');
  return [...new Set([...own, 'bulk' as const, 'unverified' as const, ...UNSUCCESSFUL])];
}

/** Whether repeats in a category are counted instead of listed. */
export function isCounted(category: AuditCategory): boolean {
  return category === 'submits' || UNSUCCESSFUL.includes(category);
}

/** Expands an action, or a subject such as `key` or `key.*`, as people type it. Returns none for unknown text. */
export function expandAction(text: string): readonly AuditAction[] {
  const wanted = text
    .trim()
    .toLowerCase()
    .replace(/\.\*?$/, '');
  return AUDIT_ACTIONS.filter((action) => action === wanted || action.startsWith(`${wanted}.`));
}

/** These errors do not prove that nothing has changed. */
const INCONCLUSIVE = ['aborted', 'closed', 'deadline_exceeded', 'connection_loss', 'interrupted', 'timed_out'];
const DENIED = ['no_key', 'not_allowed', 'other_origin', 'no_auth', 'not_an_operator'];

/** Returns the outcome of a change that has ended with this error code. */
export function toOutcome(code: string): AuditOutcome {
  if (INCONCLUSIVE.includes(code)) return 'unknown';
  return DENIED.includes(code) ? 'refused' : 'failed';
}

const GAP_CAUSES: Readonly<Record<string, string>> = {
  history_absent: 'the coordinators dropped them before history archived them, or the database has lost them',
  writer_overflow: 'a process could not store them, and had no room to keep them',
  console_lost: 'a console ended without a shutdown, and may have had some in memory',
  coordinators_restored: 'the coordinators were restored from a backup',
  earlier_release_overflow: 'they were dropped before the log was migrated',
};

/** Says what a gap lacks, and why. */
export function describeGap({
  reason = '',
  about,
}: {
  readonly reason?: string | undefined;
  readonly about: Readonly<Record<string, unknown>>;
}): string {
  const which = about.category === undefined ? '' : ` of "${about.category}"`;
  const missing =
    about.entries === undefined
      ? `Entries${which} may be missing`
      : `Up to ${about.entries} entries${which} are missing`;
  return `${missing}: ${GAP_CAUSES[reason] ?? reason}${about.host === undefined ? '' : ` (on ${about.host})`}.`;
}
