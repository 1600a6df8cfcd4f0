import type { Context } from '@reeve/command/context';
import { withFleets } from '@reeve/command/fleet-access';
import { count, formatTime } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import type { HostReport } from '@reeve/fleets';
import {
  describeRefusal,
  type HostedWorker,
  type KeptRelease,
  latestRevision,
  listFleetWorkers,
  rolloutProgress,
} from '@reeve/fleets';
import type { Fleet } from '@reeve/operations/fleets/fleets';
import { describeWatch } from '../../fleets/describe-watch.ts';
import { isEmpty } from '../../fleets/follow-rollout.ts';
import { fleetNotFound } from './fleet-messages.ts';

/** `reeve fleet list`. */
export async function listFleets(context: Context): Promise<void> {
  const { output } = context;
  const [fleets, hosts] = await withFleets(context, (store) => Promise.all([store.list(), store.readHostReports()]));
  if (output.format === 'json') {
    for (const fleet of fleets) await output.json(toFleetReport(fleet, hosts));
    return;
  }
  if (fleets.length === 0) output.note('No fleets. Create one with "reeve fleet apply FILE".');
  else await output.line(renderTable(columns(hosts), fleets, output));
}

/** `reeve fleet get`. */
export async function getFleet(context: Context, name: string): Promise<void> {
  const { output } = context;
  const [fleet, hosts] = await withFleets(context, (store) => Promise.all([store.find(name), store.readHostReports()]));
  if (fleet === undefined) throw fleetNotFound(name);
  const { record, state } = fleet;
  await output.show(
    { ...toFleetReport(fleet, hosts), revisions: record.revisions, workers: listFleetWorkers(name, hosts) },
    () => {
      const workers = renderTable(WORKER_COLUMNS, listFleetWorkers(name, hosts), output);
      const revisions = record.revisions.toReversed().map(({ revision, at, author, comment = '', failure }) => {
        const hasFailed = failure !== undefined || revision === state.failed?.revision;
        const mark = hasFailed ? 'failed' : revision === state.good ? 'good' : '';
        return {
          revision: String(revision),
          mark,
          at: formatTime(at, Date.now()),
          author,
          comment: comment.split('\n')[0] ?? '',
        };
      });
      const history = renderTable(REVISION_COLUMNS, revisions, output);
      const kept = state.kept && `\n${renderTable(KEPT_COLUMNS, state.kept, output)}`;
      return [output.colors.bold(name), state.problem, describeRollout(fleet), workers, kept, '', history]
        .filter((part) => part !== undefined)
        .join('\n');
    },
  );
}

/** Describes the check or the watch of the last rollout, unless the problem already does. */
function describeRollout({ record, state: { check, failed, watch } }: Fleet): string | undefined {
  if (check?.outcome === 'running') return `Checking revision ${check.revision} on ${check.host}.`;
  const refusal = check && check.revision !== failed?.revision ? describeRefusal(check) : undefined;
  if (refusal !== undefined) return `Revision ${check?.revision} was not deployed: ${refusal}`;
  if (watch?.until === undefined) return undefined;
  return `${describeWatch(latestRevision(record).spec.roll)}, until ${formatTime(watch.until, Date.now())}.`;
}

function toFleetReport(fleet: Fleet, hosts: readonly HostReport[]): object {
  const { revision, spec } = latestRevision(fleet.record);
  return { name: fleet.name, revision, ...rolloutProgress(fleet, hosts, Date.now()), ...fleet.state, spec };
}

function columns(hosts: readonly HostReport[]) {
  return [
    { head: 'FLEET', text: ({ name }: Fleet) => name },
    {
      head: 'HEALTHY',
      text: (fleet: Fleet) => {
        const { healthy, wanted } = rolloutProgress(fleet, hosts, Date.now());
        return `${healthy}/${wanted}`;
      },
      align: 'right' as const,
    },
    {
      head: 'REVISION',
      text: ({ record }: Fleet) => String(latestRevision(record).revision),
      align: 'right' as const,
    },
    {
      head: 'RELEASE',
      text: ({ record }: Fleet) => {
        const { release, handlers } = latestRevision(record).spec;
        return release?.slice(0, 12) ?? (handlers.length > 0 ? 'host files' : 'none (commands)');
      },
    },
    { head: 'STATE', text: (fleet: Fleet) => stateText(fleet, hosts) },
  ];
}

function stateText(fleet: Fleet, hosts: readonly HostReport[]): string {
  const { record, state } = fleet;
  if (state.problem !== undefined) return state.problem.split('\n')[0] ?? '';
  if (isEmpty(rolloutProgress(fleet, hosts, Date.now()))) return 'scaled to zero';
  if (state.check?.outcome === 'running') return 'checking';
  const kept = state.kept === undefined ? '' : `, keeps ${count(state.kept.length, 'release')} for pinned tasks`;
  return `${state.good === latestRevision(record).revision ? 'healthy' : 'rolling'}${kept}`;
}

const WORKER_COLUMNS: readonly Column<HostedWorker>[] = [
  { head: 'WORKER', text: ({ name }) => name },
  { head: 'HOST', text: ({ host }) => host },
  { head: 'PHASE', text: ({ phase }) => phase },
  { head: 'EXITS', text: ({ exits }) => String(exits), align: 'right' },
  { head: 'REASON', text: ({ reason = '' }) => reason.split('\n')[0] ?? '' },
];

const KEPT_COLUMNS: readonly Column<KeptRelease>[] = [
  { head: 'KEPT RELEASE', text: ({ release }) => release },
  { head: 'REVISION', text: ({ revision }) => String(revision), align: 'right' },
  { head: 'PINNED TASKS', text: ({ tasks }) => String(tasks), align: 'right' },
  { head: 'WORKERS', text: ({ workers }) => String(workers), align: 'right' },
  { head: 'NOTE', text: ({ problem, workers }) => problem ?? (workers === 0 ? 'waits for its turn' : '') },
];

type Row = Readonly<Record<'revision' | 'mark' | 'at' | 'author' | 'comment', string>>;

const REVISION_COLUMNS: readonly Column<Row>[] = [
  { head: 'REVISION', text: ({ revision }) => revision, align: 'right' },
  { head: '', text: ({ mark }) => mark },
  { head: 'AT', text: ({ at }) => at },
  { head: 'BY', text: ({ author }) => author },
  { head: 'COMMENT', text: ({ comment }) => comment },
];
