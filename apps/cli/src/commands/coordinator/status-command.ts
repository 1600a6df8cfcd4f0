import { formatZxid, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Output } from '@reeve/command/output/output';
import { renderTable } from '@reeve/command/output/table';
import { type EnsembleView, listCertificateProblems, type MemberStatus, queryEnsemble } from '@reeve/console/ensemble';
import type { CliCommand } from '../action.ts';

/** Exit codes by status, as monitoring systems expect them. */
const STATUS_EXIT_CODES = { whole: 0, degraded: 1, no_quorum: 2 } as const satisfies Record<
  EnsembleView['status'],
  ExitCode
>;

/** Polling interval of `--wait`. */
const POLL_MS = 500;
const CAPACITY_TIMEOUT_MS = 3_000;

interface Status extends EnsembleView {
  /** Present if the cluster has used up its capacity on Apache ZooKeeper, or nearly so. */
  readonly capacityProblem?: string;
  /** Why the capacity could not be read. */
  readonly capacityError?: string;
}

export function addCoordinatorStatus(coordinator: CliCommand): void {
  coordinator
    .command('status')
    .summary('Show the health of the ensemble')
    .description(
      'Show the role, epoch and replication lag of each server in --connect. Also works with ZooKeeper servers, ' +
        'and shows more for those that allow "mntr". Exits with 0 if healthy, 1 if degraded or nearly full, ' +
        'and 2 without a quorum.',
    )
    .option('--wait <duration>', 'Wait up to this long for the ensemble to become healthy', duration)
    .examples('reeve coordinator status --connect a:2181,b:2181,c:2181', 'reeve coordinator status --wait 2m')
    .run(showStatus);
}

interface RawStatus {
  readonly wait?: number;
}

async function showStatus(context: Context, { wait = 0 }: RawStatus): Promise<ExitCode> {
  const { settings, output, signal } = context;
  const { tls } = clientTls(settings.tls);
  const poll = async () => addCapacity(await queryEnsemble(settings.connect, tls), context);
  const giveUpAt = performance.now() + wait;
  let view = await poll();
  while (view.status !== 'whole' && performance.now() < giveUpAt) {
    await sleep(POLL_MS, { signal });
    view = await poll();
  }
  await output.show(view, () => formatEnsemble(view, output));
  return STATUS_EXIT_CODES[view.status];
}

/** Apache ZooKeeper does not know the capacity, so that takes a session. Reeve's coordinators report it themselves. */
async function addCapacity(view: EnsembleView, context: Context): Promise<Status> {
  if (view.status === 'no_quorum' || view.members.some(({ clusterId }) => clusterId !== undefined)) return view;
  const { resolveCapacity } = await import('@reeve/operations/limits/capacity');
  const { checkUsage } = await import('@reeve/console/problems');
  const cluster = withoutNamespace(context);
  try {
    const capacity = await withClient(
      cluster,
      (client) => resolveCapacity(client, cluster.settings.place, { timeoutMs: CAPACITY_TIMEOUT_MS }),
      { connectTimeoutMs: CAPACITY_TIMEOUT_MS },
    );
    const problem = capacity.server === 'zookeeper' ? checkUsage(capacity) : undefined;
    return problem === undefined ? view : { ...view, status: 'degraded', capacityProblem: problem.message };
  } catch (error) {
    context.signal.throwIfAborted();
    return { ...view, capacityError: messageOf(error) };
  }
}

/** Formats a summary line, a table of members, and the advice of those that cannot join. */
export function formatEnsemble(view: Status, output: Pick<Output, 'colors' | 'width'>): string {
  const advice = view.members.flatMap(({ address, obstacle }) => (obstacle ? `${address}: ${obstacle.message}.` : []));
  const notes = [
    ...(view.capacityProblem === undefined ? [] : [`${view.capacityProblem}.`]),
    ...(view.capacityError === undefined ? [] : [`Cannot check the capacity: ${view.capacityError}`]),
    ...advice,
    ...(view.nonMembers ?? []).map(
      (address) => `${address} is not a member of the ensemble. Remove it from --connect.`,
    ),
    ...listCertificateProblems({ ensemble: view }, Date.now()).map(({ message }) => `${message}.`),
  ];
  return [formatSummary(view, output), renderTable(columnsFor(output), view.members, output), ...notes].join('\n\n');
}

function formatSummary(
  { status, leader, epoch, participants }: EnsembleView,
  { colors }: Pick<Output, 'colors'>,
): string {
  if (status === 'no_quorum') return `${colors.red('no quorum')}: there is no leader, so writes are rejected`;
  const word = status === 'whole' ? colors.green('healthy') : colors.yellow('degraded');
  if (leader === undefined)
    return `${word}: there is a quorum in epoch ${epoch ?? 'unknown'}, but its leader is not among the reachable servers in --connect. List every member to check them all.`;
  const working =
    participants === undefined ? '' : `, ${participants.working} of ${participants.all} voting members active`;
  return `${word}: leader ${leader}, epoch ${epoch ?? 'unknown'}${working}`;
}

function columnsFor({ colors }: Pick<Output, 'colors'>) {
  const paint = ({ problem }: MemberStatus) => (problem === '' ? String : colors.yellow);
  return [
    { head: 'COORDINATOR', text: ({ address }: MemberStatus) => address },
    { head: 'ID', text: ({ id }: MemberStatus) => String(id ?? ''), align: 'right' },
    { head: 'ROLE', text: ({ role, state }: MemberStatus) => role ?? (state === 'not_serving' ? 'looking' : '-') },
    { head: 'EPOCH', text: ({ epoch }: MemberStatus) => String(epoch ?? ''), align: 'right' },
    { head: 'ZXID', text: ({ zxid }: MemberStatus) => (zxid === undefined ? '' : formatZxid(zxid)) },
    { head: 'LAG', text: ({ behind }: MemberStatus) => String(behind ?? ''), align: 'right' },
    { head: 'PROBLEM', text: ({ problem }: MemberStatus) => problem, paint },
  ] as const;
}
