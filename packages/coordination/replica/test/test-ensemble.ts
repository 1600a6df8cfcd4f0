import { type Entry, type Outbox, Replica, type ReplicaOptions } from '@reeve/replica';
import { type OpName, type RequestOf, type SessionId, Writer } from '@reeve/wire';
import { type LinkId, type MemberId, writeSlice, writeSnapshotEnd, ZAB_DEFAULTS, type ZabOptions } from '@reeve/zab';
import { type Arrival, TestClient } from './test-client.ts';
import { testOptions } from './test-replica.ts';

/** Maximum number of rounds for the ensemble to become idle. */
const ROUNDS_MAX = 500;

const readPlace: ReplicaOptions['readPlace'] = (place) => ({ role: 'participant', place });

/** One member: a replica, its disk and its links. */
export interface TestMember {
  readonly id: MemberId;
  replica: Replica;
  log: Entry[];
  /** How often it has asked to be restarted from its disk. */
  restarts: number;
  readonly differences: Outbox['differences'];
  dialling: MemberId | undefined;
  readonly links: Map<LinkId, { readonly member: TestMember; readonly link: LinkId }>;
  phase: 'up' | 'down';
}

/** Several replicas connected by instant, lossless links, for testing how an ensemble serves clients. */
export class TestEnsemble {
  now = 1_000_000;
  readonly members: readonly TestMember[];
  readonly #clients = new Map<TestClient, { readonly member: TestMember; readonly arrivals: Arrival[] }>();
  readonly closed = new Set<TestClient>();
  readonly #create: (id: MemberId, own?: Partial<ReplicaOptions>) => Replica;
  #numbers = 0;

  constructor(size: number, options: Partial<ReplicaOptions> = {}, zabOptions: Partial<ZabOptions> = {}) {
    const members = Array.from({ length: size }, (_, at) => ({ id: at + 1, role: 'participant', place: '' }) as const);
    this.#create = (id, more) => {
      const firstSessionId = `0${id}00000000000001` as SessionId;
      const zab = { ...ZAB_DEFAULTS, ...zabOptions, id, membership: { version: 0, members }, epochs: undefined };
      const own = { reconfiguration: 'offered', readPlace, firstSessionId, zab } as const;
      return new Replica({ ...testOptions, ...own, ...options, ...more });
    };
    this.members = members.map(({ id }) => {
      const replica = this.#create(id);
      return { id, replica, log: [], differences: [], restarts: 0, dialling: undefined, links: new Map(), phase: 'up' };
    });
    for (const { replica } of this.members) replica.start(this.now);
    this.rest();
  }

  get leader(): TestMember {
    return this.#inMode('leader')[0] as TestMember;
  }

  get followers(): readonly TestMember[] {
    return this.#inMode('follower');
  }

  connect(member: TestMember, wanted: Parameters<TestClient['hello']>[0] = {}): TestClient {
    const client = this.arrive(member, wanted);
    this.rest();
    return client;
  }

  /** Connects a client without waiting for the result. */
  arrive(member: TestMember, wanted: Parameters<TestClient['hello']>[0] = {}): TestClient {
    this.#numbers += 1;
    const client = new TestClient(this.#numbers);
    this.#clients.set(client, { member, arrivals: [] });
    member.replica.step({ kind: 'opened', connection: client.connection, address: '10.1.2.3' }, this.now);
    this.#frame(client, client.hello(wanted));
    return client;
  }

  /** Sends a request, runs until idle, and returns what the client received. */
  ask<N extends OpName>(client: TestClient, op: N, request: RequestOf<N>): readonly Arrival[] {
    this.send(client, op, request);
    this.rest();
    return this.seen(client);
  }

  send<N extends OpName>(client: TestClient, op: N, request: RequestOf<N>): void {
    this.#frame(client, client.request(op, request));
  }

  /** Returns what a client received since the last call. */
  seen(client: TestClient): readonly Arrival[] {
    return this.#clients.get(client)?.arrivals.splice(0) ?? [];
  }

  /** Advances time on all members. */
  pass(ms: number): void {
    for (let left = ms; left > 0; left -= 500) {
      this.tick();
      this.rest();
    }
  }

  /** Advances time by half a second without delivering the resulting messages. */
  tick(): void {
    this.now += 500;
    for (const { replica } of this.#up) {
      replica.step({ kind: 'tick' }, this.now);
      replica.step({ kind: 'zab', event: { kind: 'timer' } }, this.now);
    }
  }

  /** Kills a member and disconnects its clients. */
  kill(member: TestMember): void {
    member.phase = 'down';
    for (const [link, other] of [...member.links]) this.#cut(member, link, other);
  }

  /** Starts a killed member again with an empty disk. */
  replace(member: TestMember, own: Partial<ReplicaOptions> = {}): void {
    Object.assign(member, { replica: this.#create(member.id, own), log: [], dialling: undefined, phase: 'up' });
    member.replica.start(this.now);
  }

  /** Delivers messages and persists entries until the ensemble is idle. */
  rest(): void {
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const busy = this.#up.map((member) => this.#perform(member));
      if (busy.every((one) => one === 'idle')) return;
      this.now += 1;
      for (const { replica } of this.#up) {
        if ((replica.wakeInMs ?? 1) <= 50) replica.step({ kind: 'zab', event: { kind: 'timer' } }, this.now);
      }
    }
  }

  get #up(): readonly TestMember[] {
    return this.members.filter(({ phase }) => phase === 'up');
  }

  #inMode(mode: 'leader' | 'follower'): readonly TestMember[] {
    return this.#up.filter(({ replica }) => replica.status().mode === mode);
  }

  #frame(client: TestClient, bytes: Buffer): void {
    const known = this.#clients.get(client);
    const event = { kind: 'frame', connection: client.connection, bytes, start: 0, end: bytes.length } as const;
    known?.member.replica.step(event, this.now);
  }

  #perform(member: TestMember): 'busy' | 'idle' {
    const { outbox } = member.replica;
    const { zab } = outbox;
    const entries = outbox.entries.map(({ zxid, payload }) => ({ zxid, payload: Buffer.from(payload) }));
    const messages = [...zab.messages].map(([link, writer]) => ({ link, bytes: this.#stream(member, link, writer) }));
    const notifications = [...zab.notifications];
    const { dial, truncate, install } = zab;
    const closing = [...zab.closing];
    this.#deliver(member);
    if (zab.restart !== undefined) member.restarts += 1;
    member.differences.push(...outbox.differences);
    outbox.clear();
    if (dial !== undefined) member.dialling = dial.leader;
    member.log.push(...entries);
    for (const { link, bytes } of messages) this.#hand(member, link, bytes);
    for (const [to, notification] of notifications) {
      const other = this.#up.find(({ id }) => id === to);
      other?.replica.step({ kind: 'zab', event: { kind: 'notified', notification } }, this.now);
    }
    for (const link of closing) {
      const other = member.links.get(link);
      if (other !== undefined) this.#cut(member, link, other);
    }
    const dialled = this.#dial(member);
    const last = entries.at(-1);
    if (last !== undefined) member.replica.step({ kind: 'persisted', zxid: last.zxid }, this.now);
    if (truncate !== undefined) member.replica.step({ kind: 'zab', event: { kind: 'truncated' } }, this.now);
    if (install !== undefined) member.replica.step({ kind: 'zab', event: { kind: 'installed' } }, this.now);
    const isBusy = entries.length + messages.length + notifications.length + closing.length > 0 || dialled;
    return isBusy ? 'busy' : 'idle';
  }

  #stream(member: TestMember, link: LinkId, writer: Writer): Buffer {
    const bytes = writer.take();
    const snapshot = member.replica.outbox.zab.snapshots.get(link);
    if (snapshot === undefined) return bytes;
    const frames = new Writer();
    for (const slice of snapshot.source.slices) writeSlice(frames, slice);
    writeSnapshotEnd(frames, snapshot.source.lastZxidSeen());
    return Buffer.concat([bytes.subarray(0, snapshot.after), frames.take(), bytes.subarray(snapshot.after)]);
  }

  #hand(member: TestMember, link: LinkId, bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const end = at + 4 + bytes.readInt32BE(at);
      const other = member.links.get(link);
      if (other === undefined) return;
      const event = { kind: 'message', link: other.link, bytes, start: at + 4, end } as const;
      other.member.replica.step({ kind: 'zab', event }, this.now);
      at = end;
    }
  }

  #deliver(member: TestMember): void {
    const { outbox } = member.replica;
    for (const [client, known] of this.#clients) {
      if (known.member !== member) continue;
      const writer = outbox.replies.get(client.connection);
      if (writer !== undefined) known.arrivals.push(...client.read(writer.take()));
      if (outbox.closing.includes(client.connection)) this.closed.add(client);
    }
  }

  #dial(member: TestMember): boolean {
    const other = this.#up.find(({ id }) => id === member.dialling);
    if (other === undefined) return false;
    member.dialling = undefined;
    this.#numbers += 2;
    const [here, there] = [this.#numbers - 1, this.#numbers];
    member.links.set(here, { member: other, link: there });
    other.links.set(there, { member, link: here });
    const opened = { kind: 'link_opened' } as const;
    other.replica.step(
      { kind: 'zab', event: { ...opened, link: there, peer: member.id, origin: 'accepted' } },
      this.now,
    );
    member.replica.step({ kind: 'zab', event: { ...opened, link: here, peer: other.id, origin: 'dialled' } }, this.now);
    return true;
  }

  #cut(member: TestMember, link: LinkId, other: { readonly member: TestMember; readonly link: LinkId }): void {
    member.links.delete(link);
    other.member.links.delete(other.link);
    for (const [end, number] of [[member, link] as const, [other.member, other.link] as const]) {
      if (end.phase === 'up') end.replica.step({ kind: 'zab', event: { kind: 'link_closed', link: number } }, this.now);
    }
  }
}
