import { createHash, createHmac } from 'node:crypto';
import { messageOf } from '@reeve/base';
import { type ConnectionId, type Outbox, Replica, type ReplicaEvent, type ReplicaOptions } from '@reeve/replica';
import { Writer } from '@reeve/wire';
import { type LinkId, type MemberId, type Message, type Notification, writeMessage, type ZabEvent } from '@reeve/zab';
import type { Disk, DiskListener } from './disk.ts';
import { ClientLink } from './network/client-link.ts';
import { messageIn } from './network/message-in.ts';
import type { Network } from './network/network.ts';
import { type LinkOwner, PeerLink } from './network/peer-link.ts';
import type { Setup } from './plan.ts';
import type { Sabotage } from './sabotage.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { Timeline } from './timeline.ts';

/** The part of the world that a member uses. */
export interface MemberWorld {
  readonly timeline: Timeline;
  readonly network: Network;
  readonly sabotage: Sabotage;
  readonly setup: Pick<Setup, 'learnerBacklogBytesMax'>;
  member(id: MemberId): Member | undefined;
  replicaOptions(member: Member): ReplicaOptions;
  /** Called when a leader announces its epoch to a member. */
  named(leader: MemberId, epoch: number): void;
  /** Called when a member begins to receive a snapshot from its leader. */
  emptied(member: Member): void;
  /** Called before a member starts from its disk. */
  starting(member: Member): void;
  /** Called after each step in which something may have been committed. */
  stepped(member: Member): void;
  /** Called when the replica throws. */
  broke(member: Member, reason: string): void;
  /** Called when a comparison has found that the replicas differ. */
  differs(member: Member): void;
  note(who: Member, what: string): void;
}

export interface MemberOptions {
  readonly id: MemberId;
  readonly world: MemberWorld;
  readonly disk: Disk;
  readonly random: SeededRandom;
}

/** The wall clock at the start of a run. */
const START_TIME_MS = 1_700_000_000_000;
/** The mean interval of tick events. */
const TICK_STEP_MS = 200;
const REDIAL_MS = 40;
const SLICE_PAUSE_MS = 15;
const RESTART_MS = 50;
const LENGTH_BYTES = 4;

/** Derives a session's password from the secret that all members share. */
export function derivePassword(session: string, secret: Buffer): Buffer {
  return createHmac('sha256', secret).update(session).digest().subarray(0, 16);
}

/** The hash of the `digest` authentication scheme. */
export function hashCredentials(credentials: Buffer): string {
  return createHash('sha1').update(credentials).digest('base64');
}

/**
 * A production replica on a simulated disk and network. It performs the fields of the outbox in their required order,
 * and can be killed between any two of them.
 */
export class Member implements DiskListener, LinkOwner {
  readonly id: MemberId;
  readonly disk: Disk;
  readonly #world: MemberWorld;
  readonly #random: SeededRandom;
  #replica: Replica | undefined;
  #isPaused = false;
  /** Incremented at each start and crash, which cancels the timers of the previous process. */
  #incarnation = 0;
  #inbox: ReplicaEvent[] = [];
  #links = new Map<LinkId, PeerLink>();
  #clients = new Map<ConnectionId, ClientLink>();
  #nextNumber = 1;
  #dialled: MemberId | undefined;
  #clockOffsetMs = 0;
  #isTurnDue = false;
  #wakeAtMs: number | undefined;
  /** The index of the outbox field before which it will be killed. */
  #killBefore: number | undefined;

  constructor({ id, world, disk, random }: MemberOptions) {
    this.id = id;
    this.#world = world;
    this.disk = disk;
    this.#random = random;
    disk.listener = this;
  }

  get timeline(): Timeline {
    return this.#world.timeline;
  }

  get isUp(): boolean {
    return this.#replica !== undefined;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Undefined while the member is down. */
  get replica(): Replica | undefined {
    return this.#replica;
  }

  /** Its wall clock, in milliseconds since the epoch. */
  get clockMs(): number {
    return START_TIME_MS + Math.floor(this.timeline.nowMs) + this.#clockOffsetMs;
  }

  /** Starts the replica from the member's disk. */
  start(): void {
    if (this.#replica !== undefined) return;
    this.#incarnation += 1;
    this.#world.sabotage.restarting?.(this);
    this.#world.starting(this);
    this.disk.secret ??= Buffer.from(`secret ${this.#incarnation} of member ${this.id}`);
    const options = this.#world.replicaOptions(this);
    const replica = new Replica(this.#world.sabotage.options?.(this, options) ?? options);
    this.#guarded(() => {
      const { snapshot, entries } = this.disk;
      if (snapshot !== undefined) {
        const loader = replica.restore();
        for (const slice of snapshot.slices) loader.take(slice);
        loader.finish();
      }
      for (const entry of entries) replica.replay(entry);
      this.#replica = replica;
      replica.start(this.clockMs);
      // A member that is its own quorum commits the rest of its log as it starts, and serves it before any further event.
      this.#world.stepped(this);
      this.#turnSoon();
      this.#tick(this.#incarnation);
      this.#world.note(this, 'starts');
    });
  }

  /** Kills the member now, or in its next turn before the outbox field with the index `before`. */
  kill(before?: number): void {
    if (this.#replica === undefined) return;
    if (before === undefined || this.#isPaused) this.#die();
    else this.#killBefore = before;
  }

  /** Cancels a pending kill. */
  cancelKill(): void {
    this.#killBefore = undefined;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const event of inbox) this.step(event);
    if (this.#replica !== undefined) this.#turnSoon();
  }

  /** Shifts its wall clock. */
  jump(ms: number): void {
    this.#clockOffsetMs += ms;
  }

  takeSnapshot(): void {
    if (this.#replica?.status().zab.phase === 'serving') this.disk.keep(this.#replica.snapshot());
  }

  /** Passes an event to the replica, or queues it while the member is paused. */
  step(event: ReplicaEvent): void {
    const replica = this.#replica;
    if (replica === undefined) return;
    if (this.#isPaused) {
      this.#inbox.push(event);
      return;
    }
    const delivered = this.#world.sabotage.event === undefined ? event : this.#world.sabotage.event(this, event);
    if (delivered === undefined) return;
    this.#guarded(() => {
      // The entries of this turn are lost together with the failed write.
      if (delivered.kind === 'storage_failed') replica.outbox.entries.length = 0;
      replica.step(delivered, this.clockMs);
      this.#watch(delivered);
      this.#turnSoon();
    });
  }

  /** Accepts a connection from another member. */
  accept(link: PeerLink): void {
    this.#links.set(link.id, link);
    this.#zab({
      kind: 'link_opened',
      link: link.id,
      peer: link.peer,
      origin: 'accepted',
    });
  }

  /** Creates this member's end of a connection to `peer`. */
  newLink(peer: MemberId): PeerLink {
    return new PeerLink(this.#number(), peer, this);
  }

  /** Accepts a client connection. */
  connected(address: string): ClientLink {
    const link = new ClientLink(this.#number(), this);
    this.#clients.set(link.id, link);
    this.step({ kind: 'opened', connection: link.id, address });
    return link;
  }

  notified(notification: Notification): void {
    this.#zab({ kind: 'notified', notification });
  }

  slicePauseMs(): number {
    return this.#random.exponential(SLICE_PAUSE_MS);
  }

  message(link: LinkId, bytes: Buffer, { start, end }: { readonly start: number; readonly end: number }): void {
    if (this.#links.has(link)) this.#zab({ kind: 'message', link, bytes, start, end });
  }

  linkClosed(link: LinkId): void {
    if (this.#links.delete(link)) this.#zab({ kind: 'link_closed', link });
  }

  frame(
    connection: ConnectionId,
    bytes: Buffer,
    { start, end }: { readonly start: number; readonly end: number },
  ): void {
    if (this.#clients.has(connection)) this.step({ kind: 'frame', connection, bytes, start, end });
  }

  clientGone(connection: ConnectionId): void {
    if (this.#clients.delete(connection)) this.step({ kind: 'closed', connection });
  }

  persisted(zxid: number): void {
    this.step({ kind: 'persisted', zxid });
  }

  truncated(): void {
    this.#zab({ kind: 'truncated' });
  }

  installed(): void {
    this.#zab({ kind: 'installed' });
  }

  failed(): void {
    this.step({ kind: 'storage_failed', fault: { code: 'disk_failed', reason: 'the simulated disk failed' } });
  }

  recovered(): void {
    this.step({ kind: 'storage_recovered' });
  }

  #zab(event: Exclude<ZabEvent, { kind: 'persisted' | 'storage_failed' | 'storage_recovered' }>): void {
    this.step({ kind: 'zab', event });
  }

  #number(): number {
    this.#nextNumber += 1;
    return this.#nextNumber;
  }

  /** Runs the checkers that an event may concern. */
  #watch(event: ReplicaEvent): void {
    const type = findOpType(event);
    if (type === snapshotType) this.#world.emptied(this);
    else if (type === newLeaderType) this.#named(event);
    if (mayCommit(event)) this.#world.stepped(this);
  }

  #named(event: ReplicaEvent): void {
    const received = messageIn(event);
    const leader = this.#links.get(received?.link ?? 0)?.peer;
    if (leader !== undefined && received?.message.kind === 'new_leader')
      this.#world.named(leader, received.message.epoch);
  }

  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#world.broke(this, error instanceof Error ? (error.stack ?? messageOf(error)) : messageOf(error));
      this.#die();
    }
  }

  #die(): void {
    this.#world.note(this, 'dies');
    this.#replica = undefined;
    this.#incarnation += 1;
    this.#isPaused = false;
    this.#isTurnDue = false;
    this.#inbox = [];
    this.#links = new Map();
    this.#clients = new Map();
    this.#dialled = undefined;
    this.#wakeAtMs = undefined;
    this.#killBefore = undefined;
    this.disk.crash();
    this.#world.network.disconnect(this.id);
  }

  /** Restarts from disk at the replica's request. */
  #restart(): void {
    this.#world.note(this, 'requests a restart');
    this.#die();
    const incarnation = this.#incarnation;
    this.timeline.after(this.#random.exponential(RESTART_MS), () => {
      if (incarnation === this.#incarnation) this.start();
    });
  }

  #afterUnlessRestarted(delayMs: number, run: () => void): void {
    const incarnation = this.#incarnation;
    this.timeline.after(delayMs, () => {
      if (incarnation === this.#incarnation) run();
    });
  }

  #tick(incarnation: number): void {
    if (incarnation !== this.#incarnation) return;
    if (!this.#isPaused) this.step({ kind: 'tick' });
    this.timeline.after(TICK_STEP_MS * (0.75 + this.#random.fraction() / 2), () => this.#tick(incarnation));
  }

  /** The events of one turn share one outbox. */
  #turnSoon(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#afterUnlessRestarted(this.#random.fraction() / 2, () => {
      this.#isTurnDue = false;
      if (!this.#isPaused) this.#guarded(() => this.#turn());
    });
  }

  #turn(): void {
    const { outbox } = this.#replica as Replica;
    this.#world.sabotage.outbox?.(this, outbox);
    const fields = [
      () => this.#remember(outbox),
      () => this.#write(outbox),
      () => this.#send(outbox),
      () => this.#notify(outbox),
      () => this.#close(outbox),
      () => this.#answer(outbox),
      () => this.#keepLineage(),
    ];
    for (const [position, perform] of fields.entries()) {
      if (this.#killBefore === position) return this.#die();
      perform();
    }
    if (this.#killBefore !== undefined) return this.#die();
    if (outbox.zab.restart !== undefined) return this.#restart();
    const stalled = [...outbox.stalled];
    for (const { message, facts } of outbox.zab.notes) {
      this.#world.note(this, `${message} ${JSON.stringify(facts)}`);
      if (facts.event === 'member_message_invalid') this.#world.broke(this, message);
    }
    if (outbox.differences.length > 0) this.#world.differs(this);
    outbox.clear();
    for (const connection of stalled) this.step({ kind: 'resumed', connection });
    this.#wakeLater();
  }

  /** Metadata is written synchronously and atomically. */
  #remember({ secret, membership, zab }: Outbox): void {
    if (membership !== undefined) this.disk.membership = membership;
    if (secret !== undefined) this.disk.secret = Buffer.from(secret);
    if (zab.epochs !== undefined) this.disk.epochs = zab.epochs;
  }

  /** Written last, because nothing waits for it. */
  #keepLineage(): void {
    this.disk.lineage = this.#replica?.lineage;
  }

  #write({ zab }: Outbox): void {
    if (zab.truncate !== undefined) this.disk.truncate(zab.truncate);
    if (zab.install !== undefined) this.disk.install(zab.install);
    this.disk.append(zab.entries);
  }

  #send({ zab }: Outbox): void {
    for (const [id, writer] of zab.messages) {
      const link = this.#links.get(id);
      if (link === undefined) continue;
      link.send(writer.take(), zab.snapshots.get(id));
      if (link.backlogBytes > this.#world.setup.learnerBacklogBytesMax) link.close();
    }
    for (const [id, snapshot] of zab.snapshots) {
      if (!zab.messages.has(id)) this.#links.get(id)?.send(Buffer.alloc(0), snapshot);
    }
  }

  #notify({ zab }: Outbox): void {
    const { network } = this.#world;
    for (const [to, notification] of zab.notifications) {
      network.message(this.id, to, () => this.#world.member(to)?.notified(notification));
    }
  }

  #close({ zab }: Outbox): void {
    for (const id of zab.closing) this.#links.get(id)?.close();
    if (zab.dial !== undefined) this.#dial(zab.dial.leader);
  }

  #answer(outbox: Outbox): void {
    for (const [id, writer] of outbox.replies) this.#clients.get(id)?.send(writer.take());
    for (const id of outbox.closing) {
      const link = this.#clients.get(id);
      this.#clients.delete(id);
      link?.close();
    }
  }

  #dial(leader: MemberId | undefined): void {
    this.#dialled = leader;
    if (leader !== undefined) this.#afterUnlessRestarted(this.#world.network.delayMs(), () => this.#try(leader));
  }

  #try(leader: MemberId): void {
    if (this.#dialled !== leader) return;
    const { network } = this.#world;
    const other = this.#world.member(leader);
    const isReached =
      !network.isBlocked(this.id, leader) && !network.isBlocked(leader, this.id) && other?.isUp === true;
    if (!isReached)
      return this.#afterUnlessRestarted(REDIAL_MS * (0.5 + this.#random.fraction()), () => this.#try(leader));
    this.#dialled = undefined;
    const near = this.newLink(leader);
    const far = other.newLink(this.id);
    const streams = network.open(near, far);
    near.attach(streams.near);
    far.attach(streams.far);
    this.#links.set(near.id, near);
    other.accept(far);
    this.#zab({ kind: 'link_opened', link: near.id, peer: leader, origin: 'dialled' });
  }

  #wakeLater(): void {
    const inMs = this.#replica?.wakeInMs;
    if (inMs === undefined) return;
    const atMs = this.timeline.nowMs + Math.max(1, inMs);
    if (this.#wakeAtMs !== undefined && this.#wakeAtMs <= atMs) return;
    this.#wakeAtMs = atMs;
    this.#afterUnlessRestarted(atMs - this.timeline.nowMs, () => {
      if (this.#wakeAtMs !== atMs) return;
      this.#wakeAtMs = undefined;
      this.#zab({ kind: 'timer' });
    });
  }
}

/** A message's type is its first byte. */
function findOpType(event: ReplicaEvent): number | undefined {
  return event.kind === 'zab' && event.event.kind === 'message' ? event.event.bytes[event.event.start] : undefined;
}

/** Whether an event can commit a transaction. Most cannot, and reading the replica's status is expensive. */
function mayCommit(event: ReplicaEvent): boolean {
  if (event.kind !== 'zab') return event.kind === 'persisted' || event.kind === 'storage_failed';
  const type = findOpType(event);
  return type === undefined ? event.event.kind !== 'notified' : !quietTypes.has(type);
}

const snapshotType = typeByte({ kind: 'snapshot', zxid: 0 });
const newLeaderType = typeByte({ kind: 'new_leader', epoch: 0, membership: { version: 0, members: [] } });
const quietTypes: ReadonlySet<number> = new Set([
  typeByte({ kind: 'ping', round: 0 }),
  typeByte({ kind: 'pong', round: 0 }),
  typeByte({ kind: 'carried' }),
  typeByte({ kind: 'propose', zxid: 0, origin: undefined, membership: undefined }),
]);

function typeByte(message: Message): number {
  const writer = new Writer();
  writeMessage(writer, message);
  return writer.take()[LENGTH_BYTES] ?? 0;
}
