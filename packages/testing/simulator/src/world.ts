import { type ReplicaOptions, replicaDefaults } from '@reeve/replica';
import { sessionIdOf } from '@reeve/wire';
import { type EnsembleMember, type MemberId, type Membership, ZAB_DEFAULTS } from '@reeve/zab';
import { CommitOrder, type CommittedTxn } from './checkers/commit-order.ts';
import { Leaders } from './checkers/leaders.ts';
import { CLIENT_TIMEOUT_MS, Client, type ClientWorld } from './client.ts';
import { Disk } from './disk.ts';
import { derivePassword, hashCredentials, Member, type MemberWorld } from './member.ts';
import { formatAddress, readAddress } from './network/member-address.ts';
import { Network } from './network/network.ts';
import type { Address, Stream, StreamEnd } from './network/stream.ts';
import type { Setup } from './plan.ts';
import { noSabotage, type Sabotage } from './sabotage.ts';
import { MeanRandom, SeededRandom } from './seeded-random.ts';
import { Timeline } from './timeline.ts';
import type { Violation } from './violation.ts';

/** Client addresses lie above all member ids. */
const FIRST_CLIENT: Address = 1_000;
/** Later violations usually follow from the first, so only this many are kept. */
const VIOLATIONS_MAX = 20;
/** A session must not expire within this share of its timeout after a request was answered. */
const CONTACT_SHARE = 0.4;

/** The tick and the timeouts of simulated members. */
export const TIMING = {
  tickMs: 500,
  initTimeoutMs: 2_000,
  syncTimeoutMs: 1_000,
  leaderTimeoutMs: 800,
  foundingWaitMs: 400,
  pingIntervalMs: 200,
  electionSettleMs: 20,
  resendMs: 40,
  resendMsMax: 400,
} as const;

export interface WorldOptions {
  readonly sabotage?: Sabotage;
  /** Whether the members compare their replicas. Default: false. */
  readonly comparesReplicas?: boolean;
  /** The delays of the network, the disks and the members' turns. Default: `random`. */
  readonly delays?: 'random' | 'constant';
  /** Receives the lines of the trace. */
  readonly trace?: (line: string) => void;
  /** Called once for each transaction, in commit order. */
  readonly onCommit?: (txn: CommittedTxn) => void;
}

/** The members, clients, network, disks and checkers of one run, on one thread and one virtual clock. */
export class World implements MemberWorld, ClientWorld {
  readonly setup: Setup;
  readonly timeline = new Timeline();
  readonly network: Network;
  readonly sabotage: Sabotage;
  readonly #comparesReplicas: boolean;
  readonly members = new Map<MemberId, Member>();
  readonly clients = new Map<string, Client>();
  readonly violations: Violation[] = [];
  readonly order: CommitOrder;
  readonly leaders: Leaders;
  readonly membership: Membership;
  /** The number of member events that were checked for commits. */
  steps = 0;
  /** Set once a majority has lost data. The history may fork then, so there is no single order to check. */
  mayFork = false;
  readonly #trace: ((line: string) => void) | undefined;
  readonly #Random: typeof SeededRandom;
  #position = 0;

  constructor(
    setup: Setup,
    { sabotage = noSabotage, comparesReplicas = false, delays, trace, onCommit }: WorldOptions = {},
  ) {
    this.setup = setup;
    this.sabotage = sabotage;
    this.#comparesReplicas = comparesReplicas;
    this.#trace = trace;
    this.#Random = delays === 'constant' ? MeanRandom : SeededRandom;
    this.network = new Network(this.timeline, new this.#Random(setup.seed, 'network'));
    const report = (rule: Violation['rule'], message: string): void => this.report(rule, message);
    this.order = new CommitOrder({
      members: () => this.members.values(),
      position: () => this.position(),
      report,
      committed: (txn) => {
        this.#committed(txn);
        onCommit?.(txn);
      },
    });
    this.leaders = new Leaders(report);
    this.membership = { version: 0, members: listMembers(setup) };
    for (const { id } of this.membership.members) this.#add(id);
    for (const member of this.members.values()) member.start();
    for (let i = 1; i <= setup.clients; i += 1) this.addClient(`c${i}`);
  }

  get memberCount(): number {
    return this.members.size;
  }

  /** Advances virtual time. */
  pass(ms: number): void {
    const untilMs = this.timeline.nowMs + ms;
    while (this.timeline.next(untilMs)) if (this.violations.length >= VIOLATIONS_MAX) return;
  }

  /** Advances virtual time until the condition holds. Returns false after `msMax`. */
  passUntil(holds: () => boolean, msMax: number): boolean {
    const untilMs = this.timeline.nowMs + msMax;
    if (holds()) return true;
    while (this.timeline.next(untilMs)) if (holds()) return true;
    return false;
  }

  member(id: MemberId): Member | undefined {
    return this.members.get(id);
  }

  /** The leader, if one is serving. Of two, the one with the later epoch. */
  get leader(): Member | undefined {
    let latest: { readonly member: Member; readonly epoch: number } | undefined;
    for (const member of this.members.values()) {
      const status = member.replica?.status().zab;
      if (status?.phase !== 'serving' || (status.role !== 'leading' && status.role !== 'alone')) continue;
      if (status.epoch > (latest?.epoch ?? -1)) latest = { member, epoch: status.epoch };
    }
    return latest?.member;
  }

  /** The members of the current configuration, according to the leader. */
  get configuredMembers(): Member[] {
    const { members } = this.leader?.replica?.status().zab.membership ?? this.membership;
    return members.flatMap(({ id }) => this.members.get(id) ?? []);
  }

  addClient(name: string): Client {
    const place = FIRST_CLIENT + this.clients.size + 1;
    const random = new SeededRandom(this.setup.seed, `client ${name}`);
    const client = new Client({ name, place, world: this, random });
    this.clients.set(name, client);
    return client;
  }

  connect(client: StreamEnd, id: number): Stream | undefined {
    const member = this.members.get(id);
    const isReached =
      member?.isUp === true && !this.network.isBlocked(client.place, id) && !this.network.isBlocked(id, client.place);
    if (!isReached) return undefined;
    const far = member.connected(`10.0.0.${client.place - FIRST_CLIENT}`);
    const streams = this.network.open(client, far);
    far.attach(streams.far);
    return streams.near;
  }

  position(): number {
    this.#position += 1;
    return this.#position;
  }

  starting(member: Member): void {
    this.order.started(member);
  }

  named(leader: MemberId, epoch: number): void {
    if (!this.mayFork) this.leaders.named(leader, epoch);
  }

  emptied(member: Member): void {
    this.order.emptied(member);
  }

  stepped(member: Member): void {
    this.steps += 1;
    const status = member.replica?.status();
    if (status === undefined || this.mayFork) return;
    this.order.applied(member, status.lastZxid);
  }

  broke(member: Member, reason: string): void {
    this.report('no-bug-found-by-itself', `member ${member.id}: ${reason}`);
  }

  differs(member: Member): void {
    if (!this.mayFork)
      this.report('equal-members', `member ${member.id} found that the digests of the replicas differ`);
  }

  misread(client: Client, reason: string): void {
    this.report('no-bug-found-by-itself', `${client.name} cannot decode a reply: ${reason}`);
  }

  note(who: Member | Client, what: string): void {
    this.#trace?.(
      `${this.timeline.nowMs.toFixed(2).padStart(10)} ${who instanceof Client ? who.name : who.id} ${what}`,
    );
  }

  report(rule: Violation['rule'], message: string): void {
    const { nowMs: atMs } = this.timeline;
    this.#trace?.(`${atMs.toFixed(2).padStart(10)} !! ${rule}: ${message}`);
    if (this.violations.length < VIOLATIONS_MAX) this.violations.push({ rule, atMs, message });
  }

  replicaOptions(member: Member): ReplicaOptions {
    const { id, disk } = member;
    const { recentEntriesMax, learnerBacklogBytesMax, counterRollAt } = this.setup;
    return {
      comparisons: this.#comparesReplicas ? undefined : 'off',
      ...replicaDefaults,
      ...TIMING,
      sessionTimeoutMinMs: CLIENT_TIMEOUT_MS / 4,
      sessionTimeoutMaxMs: CLIENT_TIMEOUT_MS * 2,
      firstSessionId: sessionIdOf(
        (id << 24) + Math.floor(this.timeline.nowMs / 1000),
        Math.floor(this.timeline.nowMs * 1000) % 0x1000000,
      ),
      sessionPassword: derivePassword,
      sessionSecret: disk.secret as Buffer,
      digest: hashCredentials,
      // Any client may change the membership.
      accessLists: 'skipped',
      reconfiguration: 'offered',
      readPlace: readAddress,
      zab: {
        ...ZAB_DEFAULTS,
        ...TIMING,
        id,
        membership: disk.membership ?? this.membership,
        epochs: disk.epochs,
        lineage: disk.lineage,
        tag: this.position(),
        recentEntriesMax,
        learnerBacklogBytesMax,
        counterRollAt,
      },
    };
  }

  #add(id: MemberId): void {
    const random = new this.#Random(this.setup.seed, `member ${id}`);
    const disk = new Disk(this.timeline, new this.#Random(this.setup.seed, `disk ${id}`), this.setup.syncMs);
    this.members.set(id, new Member({ id, world: this, disk, random }));
  }

  #committed({ logged }: CommittedTxn): void {
    const { session, txn, xid } = logged;
    if (txn.kind !== 'close_session' || xid !== 0) return;
    for (const client of this.clients.values()) {
      const silentMs = this.timeline.nowMs - client.heardMs;
      if (client.session !== session || silentMs > CLIENT_TIMEOUT_MS * CONTACT_SHARE) continue;
      this.report(
        'sessions-live-while-heard',
        `${client.name} was answered ${Math.round(silentMs)} ms ago, and its session expired`,
      );
    }
  }
}

function listMembers({ participants, observers }: Setup): EnsembleMember[] {
  const members: EnsembleMember[] = [];
  for (let id = 1; id <= participants + observers; id += 1) {
    const role = id <= participants ? 'participant' : 'observer';
    members.push({ id, role, place: formatAddress(id, role) });
  }
  return members;
}
