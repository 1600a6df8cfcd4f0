import { messageOf } from '@reeve/base';
import {
  connectReply,
  connectRequest,
  errorName,
  NO_SESSION,
  ops,
  Reader,
  replyHeader,
  type SessionId,
  SPECIAL_XIDS,
  Writer,
  watchEvent,
} from '@reeve/wire';
import type { ArmedWatch, Call, SessionExpiry } from './call.ts';
import { formatAddress } from './network/member-address.ts';
import type { Network } from './network/network.ts';
import type { Address, Stream, StreamEnd } from './network/stream.ts';
import { buildRequests, type Operation, type Request, requestFrame } from './requests.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { Timeline } from './timeline.ts';

/** The part of the world that a client uses. */
export interface ClientWorld {
  readonly timeline: Timeline;
  readonly network: Network;
  /** Connects to a member; returns `undefined` if it is unreachable. */
  connect(client: Client, member: number): Stream | undefined;
  readonly memberCount: number;
  /** The next position in the global order of events. */
  position(): number;
  note(who: Client, what: string): void;
  /** Called when a reply violates the protocol. */
  misread(client: Client, reason: string): void;
}

export interface ClientOptions {
  readonly name: string;
  readonly place: Address;
  readonly world: ClientWorld;
  readonly random: SeededRandom;
}

/** The session timeout that clients request. */
export const CLIENT_TIMEOUT_MS = 4_000;
const PING_AFTER_MS = 800;
const SILENT_MS_MAX = 2_000;
const RETRY_MS = 60;
const HEADER_BYTES = 4;
const PIPELINE_MAX = 6;

/** A reply. Its body is valid only during the callback. */
export interface Reply {
  readonly error: string;
  readonly body: unknown;
}

/** A request in flight. Pings have no `call`. */
interface Outstanding {
  readonly xid: number;
  readonly request: Request;
  readonly call: Call | undefined;
  readonly answered: ((reply: Reply) => void) | undefined;
  readonly askedMs: number;
}

/** A protocol client that reconnects to other members with its session, and records all replies and notifications. */
export class Client implements StreamEnd {
  readonly name: string;
  readonly place: Address;
  readonly calls: Call[] = [];
  readonly expiries: SessionExpiry[] = [];
  readonly watches: ArmedWatch[] = [];
  session: SessionId = NO_SESSION;
  /** When it sent the latest request that was answered. */
  heardMs = 0;
  readonly #world: ClientWorld;
  readonly #random: SeededRandom;
  readonly #reader = new Reader();
  #phase: 'away' | 'greeting' | 'open' | 'gone' = 'away';
  #member = 0;
  #stream: Stream | undefined;
  #password: Buffer = Buffer.alloc(16);
  #lastZxid = 0;
  #xid = 0;
  #writes = 0;
  #outstanding: Outstanding[] = [];
  #unfired = new Map<string, ArmedWatch>();
  #versions = new Map<string, number>();
  #lastSentMs = 0;
  #lastHeardMs = 0;
  #greetedMs = 0;
  #frozenUntilMs = 0;

  constructor({ name, place, world, random }: ClientOptions) {
    this.name = name;
    this.place = place;
    this.#world = world;
    this.#random = random;
    this.#member = random.integer(1, world.memberCount);
    this.#reconnect();
    this.#tick();
  }

  get isOpen(): boolean {
    return this.#phase === 'open';
  }

  /** The member that it is connected or connecting to. */
  get member(): number {
    return this.#member;
  }

  /** Sends the requests of an operation. Returns false if the client is disconnected or its pipeline is full. */
  send(operation: Operation, path: string): boolean {
    if (this.#phase !== 'open' || this.#outstanding.length >= PIPELINE_MAX) return false;
    if (operation === 'watch' && this.#unfired.has(path)) return false;
    this.#writes += 1;
    const data = Buffer.from(`${this.name}.${this.#writes}`);
    let syncedAt: number | undefined;
    for (const request of buildRequests(operation, { path, data, version: this.#versions.get(path) ?? 0 })) {
      const call = this.#call(request, path, syncedAt);
      if (request.op === 'sync') syncedAt = call.askedAt;
    }
    return true;
  }

  /**
   * Sends a request that is not recorded. Returns false if disconnected. `answered` is not called if the reply is lost.
   */
  ask(request: Request, answered: (reply: Reply) => void): boolean {
    if (this.#phase !== 'open') return false;
    this.#xid += 1;
    this.#send(request, this.#xid, undefined, answered);
    return true;
  }

  /** Pauses the client's process: it sends nothing, and reads incoming data afterwards. */
  freeze(ms: number): void {
    this.#frozenUntilMs = this.#world.timeline.nowMs + ms;
  }

  get isFrozen(): boolean {
    return this.#world.timeline.nowMs < this.#frozenUntilMs;
  }

  /** Requests a membership change: gives `member` a role, or removes it. */
  reconfigure(member: number, role: 'participant' | 'observer' | 'none'): void {
    if (this.#phase !== 'open') return;
    const joiningServers = role === 'none' ? '' : `server.${member}=${formatAddress(member, role)}`;
    const leavingServers = role === 'none' ? String(member) : '';
    const body = { joiningServers, leavingServers, newMembers: '', curConfigId: -1 };
    this.#call({ op: 'reconfig', body }, '/zookeeper/config', undefined);
  }

  /** Closes the session and opens a new one. */
  close(): void {
    if (this.#phase === 'open') this.#call({ op: 'closeSession', body: {} }, '', undefined);
  }

  /** Reconnects to another member with the same session. */
  move(member?: number): void {
    if (this.#phase === 'gone') return;
    this.#member = member ?? (this.#member % this.#world.memberCount) + 1;
    this.#drop();
  }

  /** Disconnects for good without closing the session. */
  leave(): void {
    this.#drop();
    this.#phase = 'gone';
  }

  take(bytes: Buffer): void {
    if (this.isFrozen) return this.#whenThawed(() => this.take(bytes));
    for (let at = 0; at < bytes.length;) {
      const end = at + HEADER_BYTES + bytes.readInt32BE(at);
      if (this.#stream === undefined) return;
      this.#read(this.#reader.reset(bytes, at + HEADER_BYTES, end));
      at = end;
    }
  }

  over(): void {
    if (this.isFrozen) return this.#whenThawed(() => this.over());
    this.#member = this.#random.integer(1, this.#world.memberCount);
    this.#drop();
  }

  #whenThawed(act: () => void): void {
    const { timeline } = this.#world;
    timeline.after(this.#frozenUntilMs - timeline.nowMs, act);
  }

  #drop(): void {
    this.#stream?.end();
    this.#stream = undefined;
    this.#outstanding = [];
    this.#unfired.clear();
    if (this.#phase === 'gone') return;
    this.#phase = 'away';
  }

  /** The periodic timer: reconnects, detects a silent server and sends pings. */
  #tick(): void {
    this.#world.timeline.after(RETRY_MS * (0.5 + this.#random.fraction()), () => {
      if (this.#phase === 'gone') return;
      this.#tick();
      if (this.isFrozen) return;
      if (this.#phase === 'away') return this.#reconnect();
      const { nowMs } = this.#world.timeline;
      const isSilent = nowMs - this.#lastHeardMs > SILENT_MS_MAX && nowMs - this.#greetedMs > SILENT_MS_MAX;
      if (isSilent) return this.over();
      if (this.#phase === 'open' && nowMs - this.#lastSentMs > PING_AFTER_MS) this.#ping();
    });
  }

  #reconnect(): void {
    const stream = this.#world.connect(this, this.#member);
    if (stream === undefined) {
      this.#member = this.#random.integer(1, this.#world.memberCount);
      return;
    }
    this.#stream = stream;
    this.#phase = 'greeting';
    this.#greetedMs = this.#world.timeline.nowMs;
    this.#lastHeardMs = this.#greetedMs;
    const writer = new Writer(64);
    const frame = writer.beginFrame();
    connectRequest.encode(writer, {
      protocolVersion: 0,
      lastZxidSeen: this.#lastZxid,
      timeoutMs: CLIENT_TIMEOUT_MS,
      sessionId: this.session,
      password: this.#password,
      readOnly: false,
    });
    writer.endFrame(frame);
    stream.send(writer.take());
  }

  #ping(): void {
    this.#send({ op: 'ping', body: {} }, SPECIAL_XIDS.ping, undefined);
  }

  #call(request: Request, path: string, syncedAt: number | undefined): Call {
    this.#xid += 1;
    const { session } = this;
    const askedAt = this.#world.position();
    const call: Call = {
      client: this.name,
      session,
      xid: this.#xid,
      op: request.op,
      path,
      askedAt,
      syncedAt,
      answer: undefined,
    };
    this.calls.push(call);
    this.#send(request, this.#xid, call);
    return call;
  }

  #send(request: Request, xid: number, call: Call | undefined, answered?: Outstanding['answered']): void {
    const askedMs = this.#world.timeline.nowMs;
    this.#outstanding.push({ xid, request, call, answered, askedMs });
    this.#lastSentMs = askedMs;
    this.#stream?.send(requestFrame(xid, request));
  }

  #read(frame: Reader): void {
    try {
      this.#frame(frame);
    } catch (error) {
      this.#world.misread(this, messageOf(error));
      this.over();
    }
  }

  #frame(frame: Reader): void {
    this.#lastHeardMs = this.#world.timeline.nowMs;
    if (this.#phase === 'greeting') return this.#onConnectReply(frame);
    const { xid, zxid, err } = replyHeader.decode(frame);
    if (zxid > 0) this.#lastZxid = Math.max(this.#lastZxid, zxid);
    if (xid === SPECIAL_XIDS.notification) return this.#fired(watchEvent.decode(frame).path, zxid);
    const outstanding = this.#outstanding.shift();
    if (outstanding === undefined || outstanding.xid !== xid) {
      this.#world.note(this, `reply out of order: ${xid} instead of ${outstanding?.xid}`);
      return this.#misordered(xid, zxid);
    }
    this.heardMs = Math.max(this.heardMs, outstanding.askedMs);
    for (const watch of this.#unfired.values()) watch.lastZxidUnfired = Math.max(watch.lastZxidUnfired, zxid);
    const error = errorName(err);
    const { call, request, answered } = outstanding;
    if (call === undefined && answered === undefined) return;
    const body = err === 0 ? (ops[request.op].reply as { decode(reader: Reader): unknown }).decode(frame) : undefined;
    answered?.({ error, body });
    if (call === undefined) return;
    call.answer = { at: this.#world.position(), zxid, error, body: kept(body) };
    this.#learn(request, call);
  }

  /** Records an unexpected reply, so that the checkers report it. */
  #misordered(xid: number, zxid: number): void {
    const { session, name: client } = this;
    const askedAt = this.#world.position();
    const answer = { at: askedAt, zxid, error: 'answered_out_of_order', body: undefined };
    this.calls.push({ client, session, xid, op: 'ping', path: '', askedAt, syncedAt: undefined, answer });
  }

  #learn(request: Request, { path, answer }: Call): void {
    const body = answer?.body as { readonly stat?: { readonly version: number } } | undefined;
    if (body?.stat !== undefined) this.#versions.set(path, body.stat.version);
    const isArmed = request.op === 'getData' && (request.body as { readonly watch: boolean }).watch;
    if (isArmed && answer?.error === 'ok') {
      const watch: ArmedWatch = { path, armedZxid: answer.zxid, firedZxid: undefined, lastZxidUnfired: answer.zxid };
      this.watches.push(watch);
      this.#unfired.set(path, watch);
    }
    if (request.op === 'closeSession') this.#ended();
  }

  #fired(path: string, zxid: number): void {
    const watch = this.#unfired.get(path);
    if (watch === undefined) return;
    watch.firedZxid = zxid;
    this.#unfired.delete(path);
  }

  #onConnectReply(frame: Reader): void {
    const { timeoutMs, sessionId, password } = connectReply.decode(frame);
    if (timeoutMs === 0) {
      this.expiries.push({ session: this.session, at: this.#world.position(), atMs: this.#world.timeline.nowMs });
      this.#world.note(this, `session ${this.session} expired`);
      return this.#ended();
    }
    if (this.session === NO_SESSION) this.#xid = 0;
    this.session = sessionId;
    this.#password = Buffer.from(password ?? []);
    this.heardMs = Math.max(this.heardMs, this.#greetedMs);
    this.#phase = 'open';
    this.#world.note(this, `has session ${sessionId} at ${this.#member}`);
  }

  #ended(): void {
    this.session = NO_SESSION;
    this.#password = Buffer.alloc(16);
    this.#drop();
  }
}

/** Copies the data of a reply, which otherwise points into a reused frame. */
function kept(body: unknown): unknown {
  const { data } = (body ?? {}) as { readonly data?: Buffer | null };
  return data instanceof Buffer ? { ...(body as object), data: data.toString('latin1') } : body;
}
