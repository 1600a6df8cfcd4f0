import { type Backoff, backoffMs, messageOf, unreachable } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import {
  type Codec,
  type ConnectReply,
  ERRORS,
  errorName,
  type MultiResult,
  NO_SESSION,
  NOTHING,
  type OpName,
  OWNER_LOGIN_TOKEN,
  OWNER_LOGIN_VERSION,
  ops,
  parseOwnerOffer,
  type Reader,
  type RequestOf,
  type SessionId,
  SPECIAL_XIDS,
  sessionIdOf,
  watchEvent,
} from '@reeve/wire';
import { Authentication } from '../auth/authentication.ts';
import { findOwnerCredentials } from '../auth/owner-login.ts';
import { SaslLogin } from '../auth/sasl-login.ts';
import { Chroot } from '../chroot.ts';
import { type ClientSettings, defaultConnectTimeoutMs, type SessionKey } from '../client-options.ts';
import { Connection, type ConnectionHandler, type DisconnectKind, ProtocolViolation } from '../connection.ts';
import type { SessionChange, WatchedEvent } from '../coordination.ts';
import { HostRing, type Server } from '../hosts.ts';
import { Pipeline } from '../pipeline.ts';
import type { Request } from '../request.ts';
import { failedPart } from '../transaction.ts';
import { lossMessage, unsupportedMessage } from '../unsupported-operations.ts';
import { DeliveryOrder } from '../watches/delivery-order.ts';
import { setWatchesPackets } from '../watches/set-watches.ts';
import { WatchRegistry } from '../watches/watch-registry.ts';
import { type ConnectionActivity, heartbeat, idleTickMs, tickMs } from './heartbeat.ts';
import { FINAL_CODES, isFinal, nextState, type SessionEvent, type SessionState } from './session-state.ts';
import { StallDetector, waitPatiently } from './stall-timers.ts';

const PASSWORD_BYTES = 16;
/** The largest session timeout that the protocol can encode, in milliseconds. */
const SESSION_MS_MAX = 2 ** 31 - 1;
/** Regular requests never use this xid. */
const SASL_XID = 0;
/**
 * ClickHouse Keeper responds with this version and session id -1 when it has no leader or is overloaded
 * (KEEPER_PROTOCOL_VERSION_CONNECTION_REJECT). It does not mean that the client's session has expired.
 */
const REFUSAL_VERSION = 42;
const REJECTED_SESSION_ID = sessionIdOf(0xffffffff, 0xffffffff);
/** Reconnect backoff. One pass through all the servers counts as one attempt. */
const reconnectBackoff: Backoff = { baseMs: 25, factor: 2, ceilingMs: 500, jitter: 0.9 };
/** A server that has not answered a connect request in this time may be silent, so the next one is asked as well. */
const NEXT_SERVER_AFTER_MS = 750;
/** A server that sends data, but leaves this many pings unanswered, is broken. */
const PINGS_MAX = 1_000;

/** Keeps one session alive across connections, until it expires or the application closes it. */
export class Session implements ConnectionHandler {
  readonly watches = new WatchRegistry();
  readonly #chroot: Chroot;
  readonly #settings: ClientSettings;
  readonly #hosts: HostRing;
  readonly #pipeline: Pipeline;
  readonly #authentication = new Authentication();
  readonly #order = new DeliveryOrder();
  readonly #listeners = new Set<(change: SessionChange) => void>();
  /** Operations that the server has answered, and therefore supports. */
  readonly #supportedOps = new Set<OpName>();
  #state: SessionState = 'connecting';
  #id: SessionId = NO_SESSION;
  #password: Buffer = Buffer.alloc(PASSWORD_BYTES);
  #timeoutMs: number;
  /** The highest zxid seen. Servers that are behind it refuse the connection. */
  #lastZxid = 0;
  /**
   * All watch events up to this zxid have been received. Only responses advance it: one transaction can trigger several
   * watches, so an event does not prove that the others have arrived.
   */
  #notifiedZxid = 0;
  /** The connection attempts that await an answer. The first to get one becomes `#connection`. */
  readonly #attempts = new Map<Connection, { readonly server: Server; readonly sentAt: number }>();
  #connection: Connection | undefined;
  #cancelNextServer: () => void = () => undefined;
  #reconnect: NodeJS.Timeout | undefined;
  /** The SASL exchange in progress. The session is unusable on this connection until it completes. */
  #login: SaslLogin | undefined;
  #cancelTimeout: () => void = () => undefined;
  #ticking: NodeJS.Timeout | undefined;
  /** The timer runs faster while requests are pending, to enforce their deadlines. */
  #pace: 'busy' | 'idle' = 'busy';
  readonly #stallDetector = new StallDetector();
  /** Consecutive failed connection attempts. */
  #failures = 0;
  #lastFailure = '';
  /** The reason to give if the server requires authentication. */
  #missingCredentials = 'it requires a credential that it knows. Set REEVE_AUTH, such as sasl:USER:PASSWORD';
  #lastSentAt = 0;
  #lastReceivedAt = 0;
  /** The send time of the last answered request. The server renewed the session no earlier than this. */
  #touchedAt = 0;
  /** When each unanswered ping was sent, oldest first. */
  #pings: number[] = [];
  /** The `closeSession` request, once `close` has been called. */
  #closing: Request | undefined;
  readonly #admit: ((request: Request) => boolean) | undefined;

  /** @param admit returns false to hold back a request until `sendQueued` is called again */
  constructor(settings: ClientSettings, admit?: (request: Request) => boolean) {
    this.#admit = admit;
    this.#settings = settings;
    this.#chroot = new Chroot(settings.chroot);
    this.#timeoutMs = settings.sessionTimeoutMs;
    if (settings.session !== undefined) {
      this.#id = settings.session.id;
      this.#password = Buffer.from(settings.session.password, 'hex');
    }
    this.#hosts = new HostRing(settings.hosts, settings.random);
    this.#pipeline = new Pipeline(settings);
    for (const { scheme, auth } of settings.auth) {
      this.#authentication.add({ type: 0, scheme, auth: Buffer.from(auth) });
    }
  }

  get state(): SessionState {
    return this.#state;
  }

  get id(): SessionId {
    return this.#id;
  }

  get key(): SessionKey {
    return { id: this.#id, password: this.#password.toString('hex') };
  }

  get lastZxid(): number {
    return this.#lastZxid;
  }

  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  get deadline(): number {
    return this.#touchedAt === 0 ? 0 : this.#touchedAt + this.#timeoutMs;
  }

  /** Why the last connection or connection attempt failed. Empty if none has. */
  get lastFailure(): string {
    return this.#lastFailure;
  }

  start(): void {
    this.#startTicking();
    this.#connect();
  }

  onChange(listener: (change: SessionChange) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Queues a request, and sends it as soon as the connection allows. */
  submit(request: Request): void {
    if (isFinal(this.#state)) return request.fail(FINAL_CODES[this.#state], this.#rejection);
    if (this.#closing !== undefined) return request.fail('client_closed');
    if (!this.#pipeline.enqueue(request)) return request.fail('too_many_requests');
    if (this.#pace === 'idle') this.#startTicking();
    this.sendQueued();
  }

  /** Like `submit`, for a read that a queued request waits for. */
  submitFirst(request: Request): void {
    if (isFinal(this.#state)) return request.fail(FINAL_CODES[this.#state], this.#rejection);
    this.#pipeline.enqueueFirst(request);
    if (this.#pace === 'idle') this.#startTicking();
    this.sendQueued();
  }

  /** Sends credentials now and on every later connection. */
  authenticate(body: RequestOf<'auth'>, request: Request): void {
    if (isFinal(this.#state)) return request.fail(FINAL_CODES[this.#state]);
    this.#authentication.add(body, request);
    if (this.#state !== 'connected') return;
    this.#authentication.presentLast();
    this.#send('auth', SPECIAL_XIDS.auth, body);
  }

  /** Sends `closeSession` as the last request. The session is closed once that request settles. */
  close(closeSession: Request): void {
    if (isFinal(this.#state) || this.#closing !== undefined) return closeSession.fail('client_closed');
    closeSession.onSettled = () => this.#advance('closed');
    if (this.#state !== 'connected') return closeSession.fail('client_closed');
    this.submit(closeSession);
    this.#closing = closeSession;
  }

  /** Closes the client without notifying the server. */
  detach(): void {
    this.#advance('closed');
  }

  accepted(reply: ConnectReply, connection: Connection): void {
    if (reply.protocolVersion === REFUSAL_VERSION || reply.sessionId === REJECTED_SESSION_ID)
      return connection.cut('the server has no leader yet');
    const known = this.#id !== NO_SESSION;
    if (!known && reply.timeoutMs <= 0) return connection.cut('the server refused to create a session');
    const sentAt = this.#attempts.get(connection)?.sentAt ?? 0;
    this.#attempts.delete(connection);
    this.#stopConnecting();
    this.#connection = connection;
    if (known && (reply.timeoutMs <= 0 || reply.sessionId !== this.#id)) return this.#expired(reply);
    this.#id = reply.sessionId;
    this.#password = reply.password ?? Buffer.alloc(PASSWORD_BYTES);
    this.#timeoutMs = reply.timeoutMs;
    this.#touchedAt = sentAt;
    this.#failures = 0;
    this.#startTicking();
    if (this.#settings.sasl !== undefined) return this.#logIn(new SaslLogin(this.#settings.sasl), '');
    if (reply.protocolVersion !== OWNER_LOGIN_VERSION) return this.#begin();
    const login = new SaslLogin((challenge) => findOwnerCredentials(parseOwnerOffer(challenge), connection.ends));
    this.#logIn(login, OWNER_LOGIN_TOKEN);
  }

  chunk(): void {
    this.#lastReceivedAt = this.#settings.clock.now();
    this.#order.beginTurn();
  }

  frame(reader: Reader): void {
    const xid = reader.int();
    const zxid = reader.long();
    const err = reader.int();
    if (zxid > this.#lastZxid) this.#lastZxid = zxid;
    if (this.#login !== undefined) return this.#onSaslResponse(this.#login, err, reader);
    if (err === ERRORS.session_closed_require_sasl_auth.code) return this.#failAuthentication(this.#missingCredentials);
    switch (xid) {
      case SPECIAL_XIDS.notification:
        return this.#onNotification(reader, zxid);
      case SPECIAL_XIDS.ping:
        return this.#onPong();
      case SPECIAL_XIDS.auth:
        return this.#onAuthResponse(err);
      case SPECIAL_XIDS.setWatches:
        return this.#onSetWatchesResponse(err);
      default:
        if (zxid > this.#notifiedZxid) this.#notifiedZxid = zxid;
        return this.#onResponse(xid, err, reader);
    }
  }

  drained(): void {
    this.sendQueued();
  }

  lost(reason: string, by: DisconnectKind, connection: Connection): void {
    this.#attempts.delete(connection);
    this.#connection = undefined;
    this.#pings = [];
    this.#endLogin();
    this.#lastFailure = reason;
    const { logger } = this.#settings;
    // Log only the first loss at info level. The state change reports when the client reconnects.
    if (this.#state === 'connected') logger.info({ event: 'connection_lost', reason }, 'connection lost; reconnecting');
    else logger.debug({ reason, state: this.#state }, 'cannot connect; retrying');
    // Do not reconnect just to close the session.
    this.#closing?.fail('connection_loss');
    if (isFinal(this.#state)) return;
    this.#pipeline.connectionLost((request) => this.#detectUnsupported(request, by));
    this.#advance('disconnected');
    // A state listener may have closed the session.
    if (isFinal(this.#state)) return;
    this.#failures += 1;
    const round = Math.ceil(this.#failures / this.#hosts.size);
    const waitMs = backoffMs(reconnectBackoff, round, this.#settings.random);
    this.#cancelNextServer();
    clearTimeout(this.#reconnect);
    this.#reconnect = setTimeout(() => this.#connect(), waitMs);
  }

  #connect(): void {
    const server = this.#hosts.next([...this.#attempts.values()].map((attempt) => attempt.server));
    if (server === undefined) return;
    const { requestBytesMax, replyBytesMax, tls } = this.#settings;
    const sentAt = this.#settings.clock.now();
    const hello = {
      protocolVersion: 0,
      lastZxidSeen: this.#lastZxid,
      timeoutMs: Math.min(SESSION_MS_MAX, this.#settings.sessionTimeoutMs),
      sessionId: this.#id,
      password: this.#password,
      readOnly: false,
    };
    const connectTimeoutMs = () => this.#connectTimeoutMs;
    const connection = new Connection(server, { hello, connectTimeoutMs, requestBytesMax, replyBytesMax, tls }, this);
    this.#attempts.set(connection, { server, sentAt });
    this.#cancelNextServer = waitPatiently(NEXT_SERVER_AFTER_MS, () => this.#connect());
  }

  #stopConnecting(): void {
    clearTimeout(this.#reconnect);
    this.#cancelNextServer();
    for (const attempt of this.#attempts.keys()) attempt.finish();
    this.#attempts.clear();
  }

  get #connectTimeoutMs(): number {
    const shared = { sessionTimeoutMs: this.#timeoutMs, servers: this.#hosts.size };
    return this.#settings.connectTimeoutMs ?? defaultConnectTimeoutMs(shared);
  }

  /** Why the server has rejected the client, if it has. */
  get #rejection(): string | undefined {
    return this.#state === 'auth_failed'
      ? `authentication with the coordinator failed: ${this.#lastFailure}`
      : undefined;
  }

  /** Makes the session usable on this connection. */
  #begin(): void {
    this.#restoreAuthAndWatches();
    this.#advance('connected');
    this.sendQueued();
  }

  #logIn(login: SaslLogin, firstToken: string): void {
    this.#login = login;
    const onTimeout = () => this.#connection?.cut('SASL authentication timed out');
    this.#cancelTimeout = waitPatiently(this.#connectTimeoutMs, onTimeout);
    this.#send('sasl', SASL_XID, { token: Buffer.from(firstToken) });
  }

  #onSaslResponse(login: SaslLogin, err: number, reader: Reader): void {
    const step = login.take(err === ERRORS.ok.code ? ops.sasl.reply.decode(reader).token : null);
    switch (step.kind) {
      case 'answer':
        return this.#send('sasl', SASL_XID, { token: step.token });
      case 'done':
        this.#endLogin();
        return this.#begin();
      case 'no_credentials':
        if (this.#authentication.isEmpty) return this.#failAuthentication(step.reason);
        // The server may know the client's digest password.
        this.#missingCredentials = step.reason;
        this.#endLogin();
        return this.#begin();
      case 'failed':
        return this.#failAuthentication(step.reason);
      default:
        return unreachable(step);
    }
  }

  #endLogin(): void {
    this.#cancelTimeout();
    this.#login = undefined;
  }

  /** Ends the session, because retrying with the same credentials would fail again. */
  #failAuthentication(reason: string): void {
    this.#lastFailure = reason;
    this.#settings.logger.error({ event: 'auth_rejected', reason }, 'authentication failed; session closed');
    this.#advance('auth_rejected');
  }

  /** Resends credentials and watches. Must precede all requests on a new connection. */
  #restoreAuthAndWatches(): void {
    for (const body of this.#authentication.present()) this.#send('auth', SPECIAL_XIDS.auth, body);
    for (const { op, body } of setWatchesPackets(this.watches.armed(), this.#notifiedZxid)) {
      this.#send(op, SPECIAL_XIDS.setWatches, body);
    }
  }

  #expired(reply: ConnectReply): void {
    // ClickHouse Keeper creates a new session instead of reporting expiry. Close it.
    if (reply.timeoutMs > 0) this.#send('closeSession', 0, NOTHING);
    this.#advance('expired');
  }

  /** Sends as many of the queued requests as the connection allows. */
  sendQueued(): void {
    const connection = this.#connection;
    if (connection === undefined || this.#state !== 'connected' || this.#pipeline.waiting === 0) return;
    const now = this.#settings.clock.now();
    while (connection.writable) {
      const request = this.#pipeline.takeToSend(now, this.#admit);
      if (request === undefined) return;
      this.#lastSentAt = now;
      const reason = sendRequest(connection, request, this.#settings.requestBytesMax);
      if (reason === undefined) {
        this.#pipeline.countSent(request);
        continue;
      }
      this.#pipeline.untake();
      request.phase = 'waiting';
      request.fail('invalid_argument', reason);
    }
  }

  #send<N extends OpName>(op: N, xid: number, body: RequestOf<N>): void {
    this.#lastSentAt = this.#settings.clock.now();
    this.#connection?.send({ xid, code: ops[op].code }, ops[op].request as Codec<unknown>, body);
  }

  #onNotification(reader: Reader, zxid: number): void {
    const { type, path } = watchEvent.decode(reader);
    if (type === 'none') return;
    const event: WatchedEvent =
      reader.remaining === 0 ? { type, path, zxid } : { type, path, zxid, content: ops.getData.reply.decode(reader) };
    this.#order.event(() => this.#dispatch(event));
  }

  #dispatch(event: WatchedEvent): void {
    for (const { listener, event: delivered } of this.watches.match(event))
      notify(listener, this.#chroot.event(delivered));
  }

  #onPong(): void {
    this.#touchedAt = Math.max(this.#touchedAt, this.#pings.shift() ?? 0);
  }

  #onAuthResponse(err: number): void {
    if (err === ERRORS.ok.code) return this.#authentication.acknowledged();
    this.#failAuthentication('the server rejected the credentials');
  }

  #onSetWatchesResponse(err: number): void {
    if (err === ERRORS.ok.code) return;
    this.#settings.logger.error(
      { event: 'watches_not_restored', code: errorName(err) },
      'failed to restore watches; reconnecting',
    );
    this.#connection?.cut('the server did not restore the watches');
  }

  #onResponse(xid: number, err: number, reader: Reader): void {
    const request = this.#pipeline.takeAnswered(xid);
    if (request === undefined) throw new ProtocolViolation(`the response with xid ${xid} is out of order`);
    // The answer to a later ping may have overtaken this one.
    this.#touchedAt = Math.max(this.#touchedAt, request.sentAt);
    const { op } = request.call;
    // ZooKeeper reports a failed multi only in the body. ClickHouse Keeper also sets the error in the header.
    const hasBody = err === ERRORS.ok.code || (op === 'multi' && reader.remaining > 0);
    const reply = hasBody ? ops[op].reply.decode(reader) : undefined;
    if (this.#order.open) {
      this.#order.replied();
      this.#settle(request, err, reply);
    } else this.#order.reply(() => this.#settle(request, err, reply));
    this.sendQueued();
  }

  #settle(request: Request, err: number, reply: unknown): void {
    const { call } = request;
    const name = errorName(err);
    this.#supportedOps.add(call.op);
    if (request.phase === 'settled') return call.answeredLate?.(name);
    call.answered?.(name);
    if (name === 'ok' || (call.op === 'multi' && failedPart(reply as MultiResult[] | undefined) !== -1))
      request.succeed(reply);
    else request.refuse(name, name === 'unimplemented' ? unsupportedMessage(call.op) : undefined);
  }

  #detectUnsupported(request: Request, by: DisconnectKind): string | undefined {
    // A partial response shows that the server supports the operation.
    if (by === 'interruption') return undefined;
    request.losses += 1;
    if (by === 'server') request.closings += 1;
    const { op } = request.call;
    return this.#supportedOps.has(op) ? undefined : lossMessage(op, request);
  }

  #startTicking(pace: 'busy' | 'idle' = 'busy'): void {
    const now = this.#settings.clock.now();
    const everyMs = pace === 'busy' ? tickMs(this.#timeoutMs) : idleTickMs(this.#activity, this.#timeoutMs, now);
    clearInterval(this.#ticking);
    this.#pace = pace;
    this.#ticking = setInterval(() => this.#tick(), everyMs);
    this.#stallDetector.begin(now, everyMs);
  }

  #tick(): void {
    const now = this.#settings.clock.now();
    // After a stall, responses may be unread and requests unsent, so postpone their timeouts.
    if (!this.#stallDetector.inGracePeriod(now, tickMs(this.#timeoutMs))) {
      this.#pipeline.expire(now);
      this.#authentication.expire(now);
    }
    if (this.#state !== 'connected') return;
    const need = heartbeat(this.#activity, this.#timeoutMs, now);
    if (need === 'ping') this.#ping(now);
    if (this.#pipeline.isEmpty) this.#startTicking('idle');
    // After a stall, data from the server may be waiting in the socket. Check again after the I/O phase.
    if (need === 'cut') setImmediate(() => this.#cutIfSilent());
  }

  get #activity(): ConnectionActivity {
    const [sentAt, receivedAt] = [this.#lastSentAt, this.#lastReceivedAt];
    const hasAlternative = this.#hosts.size > 1;
    const uploadBytes = this.#pipeline.oldestBytes;
    return { sentAt, receivedAt, pingSentAt: this.#pings[0], uploadBytes, deadline: this.deadline, hasAlternative };
  }

  #ping(now: number): void {
    if (this.#pings.length === PINGS_MAX) return this.#connection?.cut('the server does not answer pings');
    this.#pings.push(now);
    this.#send('ping', SPECIAL_XIDS.ping, NOTHING);
  }

  #cutIfSilent(): void {
    const now = this.#settings.clock.now();
    if (this.#state !== 'connected' || heartbeat(this.#activity, this.#timeoutMs, now) !== 'cut') return;
    this.#connection?.cut(`no data from the server for ${Math.round(now - this.#lastReceivedAt)} ms`);
  }

  #advance(event: SessionEvent): void {
    const from = this.#state;
    const to = nextState(from, event);
    if (from === to) return;
    this.#state = to;
    if (isFinal(to)) this.#release(FINAL_CODES[to]);
    this.#settings.logger.info({ event: 'session_state', from, to, sessionId: this.#id }, 'session state changed');
    for (const listener of [...this.#listeners]) notify(listener, { from, to });
  }

  #release(code: 'session_expired' | 'client_closed' | 'auth_failed'): void {
    clearInterval(this.#ticking);
    this.#stopConnecting();
    this.#endLogin();
    this.#connection?.finish();
    this.#connection = undefined;
    this.#pipeline.failAll(code, this.#rejection);
    this.#authentication.failAll(code);
    this.watches.end();
  }
}

/** Calls a listener. Its error becomes an uncaught exception, and does not affect the other listeners. */
function notify<E>(listener: (event: E) => void, event: E): void {
  try {
    listener(event);
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
}

/**
 * Sends a request, or returns why it cannot be sent. Never throws: the error belongs to the request's caller, not to
 * the code that is draining the queue.
 */
function sendRequest(connection: Connection, request: Request, bytesMax: number): string | undefined {
  const { op, body } = request.call;
  try {
    const bytes = connection.send(request, ops[op].request as Codec<unknown>, body);
    request.bytes = bytes;
    return bytes > bytesMax
      ? `the request is ${bytes} bytes, which exceeds the limit of ${bytesMax} (requestBytesMax)`
      : undefined;
  } catch (error) {
    return `invalid arguments for ${op}: ${messageOf(error)}`;
  }
}
