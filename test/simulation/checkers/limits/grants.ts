import type { Change, Commit, Violation } from '../../history.ts';
import type { StoredSpec } from '../task.ts';

const GRANT = '/reeve/slot-grant';
const SETTINGS = '/reeve/config/scopes/';

interface Grant {
  readonly session: string;
  readonly lanes: readonly { readonly queue: string; readonly handler: string; readonly workerIds: string[] }[];
}

/** Whether a change is the assignment that a submit creates with its task. */
export function isGranted({ op, path, data }: Change): boolean {
  return (
    op === 'create' && path.startsWith('/reeve/assignments/') && (data as { isGranted?: true })?.isGranted === true
  );
}

/** A submit assigns its task only as the current primary's grant allows, and never past a setting or a cancellation. */
export function* checkGrants(commits: readonly Commit[]): Generator<Violation> {
  let grant: Grant | undefined;
  const settings = new Set<string>();
  /** The granted children of each parent since its cancellation was requested. */
  const lateChildren = new Map<string, number>();
  for (const { session, changes, closesSession } of commits) {
    if (closesSession && session === grant?.session) grant = undefined;
    for (const change of changes.filter(({ op }) => op !== 'check')) {
      const { op, path, data } = change;
      const name = path.slice(path.lastIndexOf('/') + 1);
      if (path === '/reeve/primary') grant = undefined;
      else if (path === GRANT) grant = data === undefined ? undefined : { ...(data as Grant), session };
      else if (path.startsWith(SETTINGS)) settings[op === 'delete' ? 'delete' : 'add'](name.replaceAll(':', '/'));
      else if (path.startsWith('/reeve/cancels/') && op === 'create') lateChildren.set(name, 0);
      else if (path.startsWith('/reeve/cancels/') && op === 'delete') lateChildren.delete(name);
      if (!isGranted(change)) continue;
      const spec = changes.find((other) => other.path.startsWith('/reeve/tasks/'))?.data as StoredSpec;
      for (const [rule, message] of checkTask(spec, {
        grant,
        settings,
        lateChildren,
        workerId: path.split('/')[3] ?? '',
      }))
        yield { rule, taskId: name, message };
    }
  }
}

interface Situation {
  readonly grant: Grant | undefined;
  readonly settings: ReadonlySet<string>;
  readonly lateChildren: Map<string, number>;
  readonly workerId: string;
}

function* checkTask(
  spec: StoredSpec,
  { grant, settings, lateChildren, workerId }: Situation,
): Generator<[rule: string, message: string]> {
  const { queue = 'default', work, parent = '' } = spec;
  const handler = work?.kind === 'handler' ? work.handler : undefined;
  const lane = grant?.lanes.find((one) => one.queue === queue && one.handler === handler);
  if (lane?.workerIds.includes(workerId) !== true)
    yield ['grant-forged', `was assigned to ${workerId} without a grant`];
  const gated = [`pauses/${queue}`, `queues/${queue}/limit`, `rates/queues/${queue}`, `rates/handlers/${handler}`];
  const setting = gated.find((key) => settings.has(key));
  if (setting !== undefined) yield ['grant-gated', `was assigned by its submit despite the setting ${setting}`];
  const option = (['keys', 'notBefore', 'repeat', 'needs', 'on', 'unique', 'fairnessKey', 'pinnedTo'] as const).find(
    (field) => field in spec,
  );
  if (option !== undefined) yield ['grant-gated', `was assigned by its submit despite its ${option}`];
  const late = lateChildren.get(parent);
  if (late === undefined) return;
  lateChildren.set(parent, late + 1);
  // One submit may have been in flight. Its reply has followed the event of the request.
  if (late > 0) yield ['grant-cancelled', 'was assigned by its submit after the cancellation of its parent'];
}
