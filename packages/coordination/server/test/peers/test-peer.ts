import type { Logger } from '@reeve/base';
import { atTestEnd, eventually, freePort } from '@reeve/testkit';
import { Writer } from '@reeve/wire';
import type { LinkId, MemberId, Membership, Notification, SnapshotSource, ZabEvent, ZabOutbox } from '@reeve/zab';
import type { EnsembleConfig } from '../../src/peers/ensemble-config.ts';
import { parseMemberAddress } from '../../src/peers/member-address.ts';
import { Peers, type PeersOptions } from '../../src/peers/peers.ts';

/** Per-member overrides. */
export interface TestPeerOptions {
  readonly config?: Partial<EnsembleConfig>;
  readonly parts?: Partial<PeersOptions>;
}

/** Creates a membership on free local ports. */
export async function membershipOf(ids: readonly MemberId[]): Promise<Membership> {
  const members = [];
  for (const id of ids) {
    const place = `127.0.0.1:${await freePort()}:${await freePort()}`;
    members.push({ id, role: 'participant' as const, place });
  }
  return { version: 0, members };
}

/** Test frames, tagged by their first byte. */
const testFrames = {
  writeSlice: (writer: Writer, slice: Buffer) => writeFrame(writer, Buffer.concat([Buffer.from('s'), slice])),
  writeSnapshotEnd: (writer: Writer, zxid: number) => writeFrame(writer, Buffer.from(`e${zxid}`)),
};

function writeFrame(writer: Writer, body: Buffer): void {
  const start = writer.beginFrame();
  writer.raw(body);
  writer.endFrame(start);
}

/** Creates an outbox that is empty except for `parts`. */
export function outbox(parts: Partial<ZabOutbox> = {}): ZabOutbox {
  return {
    epochs: undefined,
    truncate: undefined,
    install: undefined,
    entries: [],
    messages: new Map(),
    snapshots: new Map(),
    notifications: new Map(),
    closing: [],
    dial: undefined,
    restart: undefined,
    notes: [],
    writer: () => new Writer(),
    ...parts,
  };
}

/** A default ensemble configuration. */
export function wholeConfig(id: MemberId, membership: Membership): EnsembleConfig {
  return {
    id,
    membership,
    listenOn: 'own_address',
    initTimeoutMs: 10_000,
    syncTimeoutMs: 5_000,
    leaderTimeoutMs: 2_000,
    connectTimeoutMs: 2_000,
    security: { secretFile: undefined, tls: undefined },
    peerAddresses: [],
    readOnlyMode: 'disabled',
    leaderServes: 'clients',
    dynamicConfigFile: undefined,
  };
}

/** A member's network layer without Zab. It records everything that it receives. */
export class TestPeer {
  static readonly #running: TestPeer[] = [];
  readonly id: MemberId;
  readonly peers: Peers;
  /** Its address, in `server.N` format. */
  readonly place: string;
  readonly notifications: Notification[] = [];
  /** Link events, such as `opened 1 dialled` and `closed 1`. */
  readonly links: string[] = [];
  /** The messages received over links. */
  readonly heard: string[] = [];
  /** The warnings logged, as `event: message: reason`. */
  readonly warnings: string[];
  lastLink: LinkId | undefined;

  private constructor(config: EnsembleConfig, parts: Partial<PeersOptions>) {
    this.id = config.id;
    this.place = config.membership.members.find(({ id }) => id === config.id)?.place ?? '';
    const warnings: string[] = [];
    this.warnings = warnings;
    const warn = (facts: object, message: string) => {
      const { event, reason } = facts as { readonly event: string; readonly reason?: string };
      warnings.push([event, message, ...(reason === undefined ? [] : [reason])].join(': '));
    };
    const logger: Logger = { debug() {}, info() {}, warn, error: warn };
    this.peers = new Peers({ config, logger, frames: testFrames, emit: (event) => this.#tell(event), ...parts });
  }

  static async start(id: MemberId, membership: Membership, { config, parts }: TestPeerOptions = {}): Promise<TestPeer> {
    const party = new TestPeer({ ...wholeConfig(id, membership), ...config }, parts ?? {});
    await party.peers.listen();
    atTestEnd(() => party.peers.stop());
    TestPeer.#running.push(party);
    return party;
  }

  static async stopAll(): Promise<void> {
    for (const { peers } of TestPeer.#running.splice(0)) await peers.stop();
  }

  /** Sends an election notification. `round` distinguishes notifications. */
  notify(to: MemberId, round: number): void {
    const vote = { leader: this.id, epoch: 3, zxid: 3 * 2 ** 32 + 7 };
    const notification = {
      from: this.id,
      vote,
      round,
      state: 'looking',
      membership: { version: 0, members: [] },
    } as const;
    this.peers.perform(outbox({ notifications: new Map([[to, notification]]) }));
  }

  dial(leader: MemberId | undefined): void {
    this.peers.perform(outbox({ dial: { leader } }));
  }

  /** Connects to a leader and waits until both sides have the link. */
  async follow(leader: TestPeer): Promise<void> {
    const [own, others] = [this.links.length, leader.links.length];
    this.dial(leader.id);
    await eventually(() => this.links.length > own && leader.links.length > others, { what: 'the link opens' });
  }

  /** Sends messages over the latest link, in one turn. */
  say(...texts: readonly string[]): Writer {
    const writer = new Writer();
    for (const text of texts) writeFrame(writer, Buffer.from(text));
    this.peers.perform(outbox({ messages: this.#onLastLink(writer) }));
    return writer;
  }

  /** Sends a message, a snapshot and another message. */
  saySnapshot(before: string, source: SnapshotSource, behind: string): void {
    const writer = new Writer();
    writeFrame(writer, Buffer.from(before));
    const after = writer.length;
    writeFrame(writer, Buffer.from(behind));
    this.peers.perform(outbox({ messages: this.#onLastLink(writer), snapshots: this.#onLastLink({ after, source }) }));
  }

  /** Sends unframed bytes over the latest link. */
  sayRaw(bytes: Buffer): void {
    const writer = new Writer();
    writer.raw(bytes);
    this.peers.perform(outbox({ messages: this.#onLastLink(writer) }));
  }

  port(which: 'peerPort' | 'electionPort'): number {
    return parseMemberAddress(this.place)?.[which] ?? 0;
  }

  hasHeard(...texts: readonly string[]): Promise<unknown> {
    return eventually(() => texts.every((text) => this.heard.includes(text)), { what: `${texts.join(', ')} came` });
  }

  #onLastLink<T>(value: T): Map<LinkId, T> {
    return new Map([[this.lastLink ?? 0, value]]);
  }

  #tell(event: ZabEvent): void {
    if (event.kind === 'notified') this.notifications.push(event.notification);
    if (event.kind === 'link_opened') {
      this.lastLink = event.link;
      this.links.push(`${event.origin} ${event.peer}`);
    }
    if (event.kind === 'link_closed') this.links.push('closed');
    if (event.kind === 'message') this.heard.push(event.bytes.toString('utf8', event.start, event.end));
  }
}
