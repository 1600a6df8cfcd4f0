import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { invalidArgument, quoteValue, requireBoolean } from '@reeve/sdk-core/submit/argument-checks';
import { MembershipReader } from '@reeve/sdk-core/waiting/membership-reader';
import { TaskChangesStore, TaskStore } from '@reeve/task-store';
import { isReleaseName, RELEASE_LABEL, RELEASE_NAME_RULE, type TaskId } from '@reeve/tasks';

const NAMED_MAX = 5;

/** Options for `tasks.repin()`. */
export interface RepinOptions extends Pick<CallOptions, 'signal'> {
  /** The release. `null` unpins: the task resumes on any worker, where a pinned handler pins it again. */
  readonly to: string | null;
  /** Accepts a release that has no connected worker. */
  readonly force?: boolean | undefined;
}

/** A mistyped release would strand every selected task. @throws ReeveError `invalid_argument` */
export async function requireRepinTarget(
  { connection, layout }: ReeveSession,
  { to, force, signal }: RepinOptions,
): Promise<void> {
  requireBoolean(force, 'force');
  if (to === null) return;
  if (!isReleaseName(to)) throw invalidArgument(`Invalid release ${quoteValue(to)}: expected ${RELEASE_NAME_RULE}.`);
  if (force === true) return;
  const workers = await connection.run((client, request) => new MembershipReader(client, layout, request).workers(), {
    signal,
  });
  const releases = new Set(workers.flatMap(({ record }) => record?.labels[RELEASE_LABEL] || []));
  if (releases.has(to)) return;
  const names = [...releases].slice(0, NAMED_MAX).map((name) => quoteValue(name));
  const known = names.length === 0 ? '' : `Choose one of ${names.join(', ')}. `;
  throw invalidArgument(`No connected worker has the release ${quoteValue(to)}.`, {
    advice: `${known}If its workers start later, pass \`force\` (--force).`,
  });
}

/** Does nothing if the task has that pin already. @throws ReeveError `task_unknown`, `invalid_argument` */
export async function repinTask(
  { connection, layout }: ReeveSession,
  taskId: TaskId,
  { to, signal }: RepinOptions,
): Promise<void> {
  const release = to ?? undefined;
  const changed = await connection.runGuarded(
    (client, request) => new TaskChangesStore(client, layout).repin([taskId], release, request),
    { signal },
  );
  if (changed.length > 0) return;
  const [spec] = await connection.run(
    (client, request) => new TaskStore(client, layout).readSpecOutlines([taskId], request),
    { signal },
  );
  if (spec?.kind !== 'found')
    throw new ReeveError({ code: 'task_unknown', taskId }, `Task ${taskId} does not exist, or is archived.`);
  if (spec.value.pinnedTo === release) return;
  const advice = 'A task becomes pinned when a handler with `pinned: true` begins it.';
  throw new ReeveError({ code: 'invalid_argument', taskId, advice }, `Task ${taskId} is not pinned.`);
}
