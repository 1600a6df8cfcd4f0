import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { type Client, connect } from '@reeve/client';
import { splitChroot } from '@reeve/command/chroot';
import { CliError, refusal, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { clientTls } from '@reeve/command/input/tls-files';
import type { Column } from '@reeve/command/output/table';
import { renderTable, showTable } from '@reeve/command/output/table';
import { interruptible } from '@reeve/command/processes/interruptible';
import { withConnectionDiagnosis } from '@reeve/command/processes/wait-for-coordinator';
import { ensembleView, listActiveMembers, parseAddresses, queryEnsemble, queryMember } from '@reeve/console/ensemble';
import {
  applyChange,
  describeMember,
  findMember,
  isApplied,
  listVoters,
  type Member,
  type MemberChange,
  type MemberInput,
  parseMember,
  parseMembership,
  requireQuorum,
} from './membership.ts';

const CONFIG_PATH = '/zookeeper/config';
const WAIT_MS = 60_000;
const POLL: Backoff = { baseMs: 200, factor: 2, ceilingMs: 1_000, jitter: 0 };

/** The change is conditional on the version, so it is safe to try again after these errors. */
const TRANSIENT_CODES: ReadonlySet<string | undefined> = new Set([
  'bad_version',
  'connection_loss',
  'deadline_exceeded',
  'new_config_no_quorum',
  'reconfig_in_progress',
]);

const COLUMNS: readonly Column<Member>[] = [
  { head: 'ID', text: ({ id }) => String(id), align: 'right' },
  { head: 'HOST', text: ({ host }) => host },
  { head: 'ROLE', text: ({ role }) => role },
  { head: 'ADDRESS', text: ({ address }) => address.replace(/:(participant|observer)/, '') },
];

/** A refusal that may pass, such as a new member that is still catching up. */
class NotReady extends CliError {}

export interface ChangeRequest {
  readonly joining?: MemberInput;
  /** An id or a host. */
  readonly leaving?: string;
  readonly wait?: number | undefined;
}

/** `reeve coordinator members list`. */
export async function listMembers(context: Context): Promise<void> {
  const { output } = context;
  const { members } = await withEnsemble(context, readMembership);
  await showTable(output, COLUMNS, members);
  if (members.length === 0) output.note('This is a single coordinator, not an ensemble.');
}

/** `reeve coordinator members add`, `remove` and `replace`. */
export async function changeMembers(context: Context, request: ChangeRequest): Promise<ExitCode> {
  const { output } = context;
  const joining = request.joining && parseMember(request.joining);
  const patience = { ...context, waitMs: request.wait ?? WAIT_MS };
  const { result, members } = await withEnsemble(context, async (client) => {
    const { members: before } = await keepTrying(patience, () => readMembership(client));
    if (before.length === 0)
      throw refusal('A single coordinator has no members to change', 'Back it up, and restore it as an ensemble.');
    const leaving = request.leaving === undefined ? undefined : findMember(before, request.leaving);
    if (isApplied(before, { joining, leaving })) return { result: 'unchanged', members: before };
    const after = await keepTrying(patience, () => tryChange(context, client, { joining, leaving }));
    return { result: 'changed', members: after };
  });
  if (joining !== undefined) await keepTrying(patience, () => requireInSync(context, joining));
  await output.show({ result, members }, () => renderTable(COLUMNS, members, output));
  const voters = listVoters(members).length;
  if (voters % 2 === 0)
    output.note(`${voters} voting members tolerate no more failures than ${voters - 1}. Use an odd number.`);
  return EXIT_CODES.ok;
}

/** Returns the members of the ensemble, once it has a leader. A single coordinator has none. */
export async function readMembers(context: Context): Promise<readonly Member[]> {
  const patience = { ...context, waitMs: WAIT_MS };
  return (await withEnsemble(context, (client) => keepTrying(patience, () => readMembership(client)))).members;
}

/** Repeats `attempt` for up to `waitMs` while its failure may pass. */
function keepTrying<T>(
  { output, stop, waitMs }: Context & { readonly waitMs: number },
  attempt: () => Promise<T>,
): Promise<T> {
  const giveUpAt = performance.now() + waitMs;
  let lastNote = '';
  const onError = (error: unknown) => {
    const isTransient = error instanceof NotReady || TRANSIENT_CODES.has(codeOf(error));
    if (!isTransient || performance.now() > giveUpAt) throw explainRefusal(error);
    if (!(error instanceof NotReady) || error.message === lastNote) return;
    lastNote = error.message;
    output.note(`${lastNote}; waiting`);
  };
  return interruptible(retry(attempt, { backoff: POLL, signal: stop, onError }), stop);
}

/** Returns the members after the change. An earlier attempt may have succeeded without a reply. */
async function tryChange(context: Context, client: Client, change: MemberChange): Promise<readonly Member[]> {
  const { members, version } = await readMembership(client);
  if (isApplied(members, change)) return members;
  await requireSafeChange(context, applyChange(members, change), change);
  const { joining, leaving } = change;
  const { data } = await client.reconfig({
    joining: joining === undefined ? [] : [`server.${joining.id}=${joining.address}`],
    leaving: leaving === undefined ? [] : [leaving.id],
    version,
  });
  return parseMembership(String(data)).members;
}

/**
 * The leader checks the quorum too, but it cannot name the cause, and it accepts a mistyped address. A new member does
 * not count as active, because it can synchronize only after the change.
 */
async function requireSafeChange({ settings, output }: Context, after: readonly Member[], { joining }: MemberChange) {
  const { tls } = clientTls(settings.tls);
  const [view, newcomer] = await Promise.all([
    queryEnsemble(settings.connect, tls),
    joining && queryMember(findClientAddress(joining, settings.connect), tls),
  ]);
  if (view.leader === undefined)
    throw notReady('No server in --connect is the leader', 'List every current member in --connect.');
  const active = listActiveMembers(view);
  if (active !== undefined) requireQuorum(after, active);
  if (newcomer?.state === 'unreachable') {
    throw notReady(
      `The new coordinator at ${newcomer.address} is unreachable`,
      'Start it with a zoo.cfg that lists the current members and itself. For another client port, append ";PORT" to the address.',
    );
  }
  if (active === undefined) output.note('The leader does not allow "mntr", so only its own quorum check applies.');
}

async function requireInSync({ settings }: Context, joining: Member): Promise<void> {
  const { tls } = clientTls(settings.tls);
  const addresses = [findClientAddress(joining, settings.connect), ...parseAddresses(settings.connect)];
  const views = await Promise.all(addresses.map((address) => queryMember(address, tls)));
  if (listActiveMembers(ensembleView(views))?.has(joining.id) ?? views[0]?.state === 'serving') return;
  const advice = 'Check its log, its myid file and its ports. Run the command again to keep waiting.';
  const facts = { code: 'deadline_exceeded', advice } as const;
  throw new NotReady(facts, `Coordinator ${describeMember(joining)} is a member, but has not caught up yet`);
}

/** Unless its address has a client port, a member is expected on the same port as the others. */
function findClientAddress({ host, address }: Member, connect: string) {
  const [, port = parseAddresses(connect)[0]?.port] = /;(?:[^;]*:)?(\d+)$/.exec(address) ?? [];
  return { host, port: Number(port) };
}

function notReady(message: string, advice: string): NotReady {
  return new NotReady(refusal(message, advice).facts, message);
}

function explainRefusal(error: unknown): unknown {
  switch (codeOf(error)) {
    case 'no_auth': {
      const advice = 'Pass the credentials of the superUser in zoo.cfg, as in --auth @cluster/super.auth.';
      return new CliError({ code: 'no_auth', advice }, 'Only the super user can change the members');
    }
    case 'reconfig_disabled':
      return refusal(
        'The coordinators do not allow changes of the members',
        'Set reconfigEnabled=true in every zoo.cfg, and restart the coordinators one at a time.',
      );
    case 'new_config_no_quorum':
      return refusal('The change would lose the quorum', 'Check "reeve coordinator status".');
    case 'bad_arguments':
      return usageError('The coordinators rejected the address', 'Use the value of a server.N line.');
    default:
      return error;
  }
}

async function readMembership(client: Client) {
  await client.sync(CONFIG_PATH);
  return parseMembership(String((await client.getData(CONFIG_PATH)).data ?? ''));
}

/** Runs `work` in a session outside of any chroot and namespace. */
async function withEnsemble<T>({ settings, stop }: Context, work: (client: Client) => Promise<T>): Promise<T> {
  const options = { servers: splitChroot(settings.connect).servers, auth: settings.auth, ...clientTls(settings.tls) };
  const client = await interruptible(
    withConnectionDiagnosis(settings, () => connect(options)),
    stop,
  );
  try {
    return await interruptible(work(client), stop);
  } finally {
    await client.close();
  }
}
