import { chunk, codeOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import {
  type Acl,
  ADD_WATCH_MODES,
  type AddWatchMode,
  type ErrorName,
  NOTHING,
  type ReplyOf,
  type SessionId,
  type Stat,
  WATCHER_TYPES,
  type WatcherType,
} from '@reeve/wire';
import { validateArguments, validateCreate, validatePart } from './arguments.ts';
import { Chroot } from './chroot.ts';
import { clientError } from './client-error.ts';
import { type ClientOptions, type ClientSettings, completeOptions, SASL, type SessionKey } from './client-options.ts';
import type {
  Coordination,
  CreateOptions,
  MultiOptions,
  MultiReadOptions,
  ReadPart,
  ReadResult,
  RequestOptions,
  SessionChange,
  TransactionPart,
  TransactionResult,
  VersionOptions,
  Watch,
  WatchListener,
  WatchOptions,
  Znode,
} from './coordination.ts';
import { type Call, Request } from './request.ts';
import { MULTI_READ_PARTS_MAX } from './server-limits.ts';
import { Session } from './session/session.ts';
import { isFinal, type SessionState } from './session/session-state.ts';
import { waitPatiently } from './session/stall-timers.ts';
import {
  encodedBytes,
  readResult,
  transactionResults,
  type WriteContext,
  wireCreate,
  wirePart,
  wireRead,
} from './transaction.ts';
import { WatchHandle } from './watches/watch-handle.ts';
import type { ArmingRead, OneShotKind } from './watches/watch-registry.ts';
import { WriteGate } from './write-gate.ts';
import type { WriteLimit } from './write-limit.ts';

const ANY_VERSION = -1;
const CLOSE_MS_MAX = 2_000;
const SERVER_ROOT: WriteContext = { chroot: new Chroot(''), aclOf: () => undefined };

/** A client for one session with a ZooKeeper-protocol server. Create it with `connect` or `createClient`. */
export class Client implements Coordination {
  readonly #settings: ClientSettings;
  readonly #session: Session;
  readonly #chroot: Chroot;
  readonly #writeContext: WriteContext;
  readonly #gate: WriteGate | undefined;

  constructor(options: ClientOptions) {
    this.#settings = completeOptions(options);
    this.#chroot = new Chroot(this.#settings.chroot);
    this.#writeContext = { chroot: this.#chroot, aclOf: this.#settings.aclOf };
    const { writeLimit } = this.#settings;
    const gate = writeLimit && this.#createGate(writeLimit);
    this.#gate = gate;
    this.#session = new Session(this.#settings, gate && ((request) => gate.admit(request)));
    this.#session.start();
  }

  #createGate(limit: WriteLimit): WriteGate {
    const { chroot, clock } = this.#settings;
    const submitFirst = (request: Request) => this.#session.submitFirst(request);
    const multiRead: Coordination['multiRead'] = (parts, options = {}) => this.#multiRead(parts, options, submitFirst);
    const onReady = () => this.#session.sendQueued();
    return new WriteGate({ limit, reader: { chroot, multiRead }, context: this.#writeContext, clock, onReady });
  }

  get chroot(): string {
    return this.#settings.chroot;
  }

  /** Whether the `writeLimit` has found that the server refuses writes before it runs out of memory. */
  get isServerGuarded(): boolean {
    return this.#gate?.isUnlimited === true;
  }

  get state(): SessionState {
    return this.#session.state;
  }

  get sessionId(): SessionId {
    return this.#session.id;
  }

  /** The highest zxid that a server has reported. Every later read shows at least the writes up to it. */
  get lastZxid(): number {
    return this.#session.lastZxid;
  }

  /** The session id and password. They stay the same across reconnects. */
  get sessionKey(): SessionKey {
    return this.#session.key;
  }

  get sessionTimeoutMs(): number {
    return this.#session.timeoutMs;
  }

  get sessionDeadline(): number {
    return this.#session.deadline;
  }

  create(path: string, data: Uint8Array | null, options: CreateOptions = {}): Promise<string> {
    const fault = validateCreate(path, data, options);
    if (fault !== undefined) return rejectInvalid('create', path, fault);
    const part = { ...options, op: 'create', path, data } as const;
    const body = wireCreate(path, part, this.#writeContext);
    return this.#request({ op: body.op, body, path, parts: [part], finish: this.#createdPath }, options);
  }

  delete(path: string, options: VersionOptions = {}): Promise<void> {
    const body = { path: this.#chroot.toServer(path), version: options.version ?? ANY_VERSION };
    return this.#validateAndRequest({ op: 'delete', body, path, finish: noop }, options);
  }

  exists(path: string, options: WatchOptions = {}): Promise<Stat | undefined> {
    return this.#read({ op: 'exists', path, finish: pickStat, undefinedAt: 'no_node' }, options);
  }

  getData(path: string, options: WatchOptions = {}): Promise<Znode> {
    return this.#read({ op: 'getData', path, finish: identity<Znode> }, options);
  }

  setData(path: string, data: Uint8Array | null, options: VersionOptions = {}): Promise<Stat> {
    const fault = validateArguments(path, data);
    if (fault !== undefined) return rejectInvalid('setData', path, fault);
    const body = { path: this.#chroot.toServer(path), data, version: options.version ?? ANY_VERSION };
    const parts = [{ op: 'setData', path, data, version: body.version }] as const;
    return this.#request({ op: 'setData', body, path, parts, finish: pickStat }, options);
  }

  async setWill(path: string, data: Uint8Array, options: RequestOptions = {}): Promise<void> {
    const fault = validateArguments(path, data);
    if (fault !== undefined) return rejectInvalid('exists', path, fault);
    const body = { path: this.#chroot.toServer(path), watch: false, content: false, will: data };
    await this.#request({ op: 'exists', body, path, finish: pickStat, undefinedAt: 'no_node' }, options);
  }

  muteEvents(path: string, depth: number, options: RequestOptions = {}): Promise<void> {
    if (depth !== (depth | 0) || depth < 0)
      return rejectInvalid('muteEvents', path, `depth must be a non-negative integer; got ${depth}`);
    const body = { path: this.#chroot.toServer(path) };
    return this.#validateAndRequest({ op: 'sync', body, trailer: [depth], path, finish: noop }, options);
  }

  paceEvents(intervalMs: number, options: RequestOptions = {}): Promise<void> {
    if (intervalMs !== (intervalMs | 0) || intervalMs < 0)
      return rejectInvalid('paceEvents', '/', `intervalMs must be a non-negative integer; got ${intervalMs}`);
    const body = { path: this.#chroot.toServer('/') };
    // A negative depth leaves the rule of `muteEvents` alone.
    return this.#validateAndRequest({ op: 'sync', body, trailer: [-1, intervalMs], path: '/', finish: noop }, options);
  }

  getChildren(path: string, options: WatchOptions = {}): Promise<readonly string[]> {
    return this.#read({ op: 'getChildren', path, finish: pickChildren }, options);
  }

  getAcl(path: string, options: RequestOptions = {}): Promise<{ readonly acl: readonly Acl[]; readonly stat: Stat }> {
    const body = { path: this.#chroot.toServer(path) };
    return this.#validateAndRequest({ op: 'getACL', body, path, finish: identity<ReplyOf<'getACL'>> }, options);
  }

  setAcl(path: string, acl: readonly Acl[], options: VersionOptions = {}): Promise<Stat> {
    const body = { path: this.#chroot.toServer(path), acl, version: options.version ?? ANY_VERSION };
    return this.#validateAndRequest({ op: 'setACL', body, path, finish: pickStat }, options);
  }

  /** Lists the identities that the server has authenticated for this session, without password hashes. */
  whoAmI(options: RequestOptions = {}): Promise<readonly { readonly scheme: string; readonly user: string }[]> {
    const finish = ({ clientInfo }: ReplyOf<'whoAmI'>) =>
      (clientInfo ?? []).map(({ authScheme, user }) => ({ scheme: authScheme ?? '', user: user ?? '' }));
    return this.#request({ op: 'whoAmI', body: NOTHING, finish }, options);
  }

  sync(path: string, options: RequestOptions = {}): Promise<void> {
    return this.#validateAndRequest(
      { op: 'sync', body: { path: this.#chroot.toServer(path) }, path, finish: noop },
      options,
    );
  }

  multi(parts: readonly TransactionPart[], options: MultiOptions = {}): Promise<readonly TransactionResult[]> {
    for (const part of parts) {
      const fault = validatePart(part);
      if (fault !== undefined) return rejectInvalid(`multi ${part.op}`, part.path, fault);
    }
    const context = options.ignoreChroot === true ? SERVER_ROOT : this.#writeContext;
    const body = parts.map((part) => wirePart(part, context));
    const finish = (results: ReplyOf<'multi'>) => transactionResults(parts, results, context.chroot);
    const limited = context === SERVER_ROOT ? undefined : parts;
    return this.#request({ op: 'multi', body, path: parts[0]?.path, parts: limited, finish }, options);
  }

  /** The encoded size of one operation of a `multi`, with the chroot and the ACL that the client adds. */
  partBytes(part: TransactionPart): number {
    return encodedBytes(wirePart(part, this.#writeContext));
  }

  multiRead(parts: readonly ReadPart[], options: MultiReadOptions = {}): Promise<readonly ReadResult[]> {
    return this.#multiRead(parts, options, this.#submit);
  }

  #multiRead(
    parts: readonly ReadPart[],
    options: MultiReadOptions,
    submit: (request: Request) => void,
  ): Promise<readonly ReadResult[]> {
    for (const { op, path } of parts) {
      const fault = validateArguments(path);
      if (fault !== undefined) return rejectInvalid(`multiRead ${op}`, path, fault);
    }
    if (parts.length > MULTI_READ_PARTS_MAX) {
      const replies = chunk(parts, MULTI_READ_PARTS_MAX).map((some) => this.#multiRead(some, options, submit));
      return Promise.all(replies).then((results) => results.flat());
    }
    const chroot = options.ignoreChroot === true ? SERVER_ROOT.chroot : this.#chroot;
    const body = parts.map((part) => wireRead(part, chroot));
    const trailer = toReadTrailer(options);
    return this.#promise(
      { op: 'multiRead', body, trailer, path: parts[0]?.path, finish: toReadResults },
      options,
      submit,
    );
  }

  async watch(path: string, mode: AddWatchMode, listener: WatchListener, options: RequestOptions = {}): Promise<Watch> {
    const fault = validateArguments(path);
    if (fault !== undefined) return rejectInvalid('watch', path, fault);
    const { watches } = this.#session;
    const serverPath = this.#chroot.toServer(path);
    const handle: WatchHandle = new WatchHandle(listener, () => this.#disarm(serverPath, { handle, mode }));
    const body = { path: serverPath, mode: ADD_WATCH_MODES[watches.want(serverPath, mode)] };
    const answered = (error: ErrorName) => {
      if (error === 'ok') watches.arm(serverPath, { handle, mode });
    };
    try {
      await this.#request({ op: 'addWatch', body, path, finish: noop, answered }, options);
    } catch (error) {
      this.#discardWatch(serverPath, { handle, mode, error });
      throw error;
    }
    return handle;
  }

  async removeWatches(path: string, type: WatcherType, options: RequestOptions = {}): Promise<void> {
    const serverPath = this.#chroot.toServer(path);
    const body = { path: serverPath, type: WATCHER_TYPES[type] };
    const { watches } = this.#session;
    const settled = type === 'any' ? watches.removing(serverPath) : noop;
    const answered = (error: ErrorName) => {
      if (error === 'ok') watches.remove(serverPath, type);
    };
    try {
      await this.#validateAndRequest({ op: 'removeWatches', body, path, finish: noop, answered }, options);
    } finally {
      settled();
    }
  }

  async unwatch(path: string, listener: WatchListener, options: RequestOptions = {}): Promise<void> {
    const serverPath = this.#chroot.toServer(path);
    const type = this.#session.watches.withdraw(serverPath, listener);
    if (type !== undefined) await this.#disarmOneShot(serverPath, type, options);
  }

  getEphemerals(prefix: string, options: RequestOptions = {}): Promise<readonly string[]> {
    const body = { prefixPath: this.#chroot.toServer(prefix) };
    const finish = (reply: ReplyOf<'getEphemerals'>) => reply.ephemerals.map((path) => this.#chroot.toClient(path));
    return this.#validateAndRequest({ op: 'getEphemerals', body, path: prefix, finish }, options);
  }

  getAllChildrenNumber(path: string, options: RequestOptions = {}): Promise<number> {
    const body = { path: this.#chroot.toServer(path) };
    const finish = (reply: ReplyOf<'getAllChildrenNumber'>) => reply.totalNumber;
    return this.#validateAndRequest({ op: 'getAllChildrenNumber', body, path, finish }, options);
  }

  addAuth(scheme: string, auth: Uint8Array, options: RequestOptions = {}): Promise<void> {
    if (scheme === SASL)
      return rejectInvalid(
        'auth',
        '',
        'SASL credentials cannot be added later; pass them in the `auth` option of connect()',
      );
    const body = { type: 0, scheme, auth: Buffer.from(auth) };
    return this.#promise({ op: 'auth', body, finish: noop }, options, (request) =>
      this.#session.authenticate(body, request),
    );
  }

  /**
   * Adds and removes members of the ensemble in one step, and returns the new `/zookeeper/config`. Requires
   * `reconfigEnabled=true` and the super user.
   *
   * @param change `joining` has lines such as `server.4=db4:2888:3888`, and `leaving` has member ids. With `version`,
   *   the change fails with `bad_version` unless that is the version of the current configuration.
   */
  reconfig(
    change: { readonly joining?: readonly string[]; readonly leaving?: readonly number[]; readonly version?: number },
    options: RequestOptions = {},
  ): Promise<Znode> {
    const { joining = [], leaving = [], version = ANY_VERSION } = change;
    const body = {
      joiningServers: joining.join(),
      leavingServers: leaving.join(),
      newMembers: '',
      curConfigId: version,
    };
    return this.#request({ op: 'reconfig', body, finish: identity<Znode> }, options);
  }

  onSession(listener: (change: SessionChange) => void): () => void {
    return this.#session.onChange(listener);
  }

  async close(): Promise<void> {
    const timeoutMs = Math.min(this.#settings.requestTimeoutMs, CLOSE_MS_MAX);
    const call = { op: 'closeSession' as const, body: NOTHING, finish: noop };
    // A failure is harmless: the client is closed either way, and the session then expires on the server.
    await this.#promise(call, { timeoutMs }, (request) => this.#session.close(request)).catch(() => undefined);
  }

  /**
   * Closes the client but leaves the session open until it times out. Another client can resume the session by passing
   * `sessionKey` as the `session` option.
   */
  detach(): void {
    this.#session.detach();
  }

  /** Resolves once the session is established. Rejects if that takes longer than the session timeout. */
  async connected(): Promise<void> {
    const timeoutMs = this.#settings.sessionTimeoutMs;
    const { promise: changed, resolve } = Promise.withResolvers<SessionState>();
    const settle = () => resolve(this.state);
    const subscriptions = [waitPatiently(timeoutMs, settle), this.onSession(settle)];
    if (this.state !== 'connecting') settle();
    const state = await changed;
    for (const cancel of subscriptions) cancel();
    if (state === 'connected') return;
    const code = state === 'auth_failed' ? state : 'unreachable';
    const servers = this.#settings.hosts.map(({ host, port }) => `${host}:${port}`).join(', ');
    const reason = this.#session.lastFailure || 'no response';
    const detail = `cannot establish a session with ${servers} within ${timeoutMs} ms: ${reason}`;
    throw clientError({ code, outcome: 'failed', op: 'connect', reason }, detail);
  }

  readonly #createdPath = (reply: ReplyOf<'create'>): string => this.#chroot.toClient(reply.path);

  /** Performs a read, optionally setting a one-shot watch. */
  #read<T>(call: Read<T>, options: WatchOptions): Promise<T> {
    const { op, path, finish, undefinedAt } = call;
    const fault = validateArguments(path);
    if (fault !== undefined) return rejectInvalid(op, path, fault);
    const serverPath = this.#chroot.toServer(path);
    if (options.watch !== undefined) return this.#watchedRead(call, serverPath, options);
    return this.#request({ op, body: { path: serverPath, watch: false }, path, finish, undefinedAt }, options);
  }

  async #watchedRead<T>(call: Read<T>, serverPath: string, options: WatchOptions): Promise<T> {
    const { watches } = this.#session;
    // If the path has a persistent watch, reuse it: a one-shot watch would replace it on the server.
    const release = watches.reserve(serverPath);
    const read = watches.beginRead(serverPath, options.watch as WatchListener);
    const answered = (error: ErrorName) => watches.readAnswered(read, oneShotKind(call.op, error));
    const answeredLate = (error: ErrorName) => {
      answered(error);
      this.#endRead(read);
    };
    const body = { path: serverPath, watch: release === undefined };
    try {
      return await this.#request({ ...call, body, answered, answeredLate }, options);
    } catch (error) {
      if (LATE_RESPONSE_CODES.has(codeOf(error) ?? '')) watches.abandonRead(read);
      throw error;
    } finally {
      release?.();
      if (read.answer === 'awaited') this.#endRead(read);
    }
  }

  #endRead(read: ArmingRead): void {
    const type = this.#session.watches.endRead(read);
    // Runs in the background. If the connection is lost, the client retries the removal.
    if (type !== undefined) this.#disarmOneShot(read.path, type).catch(() => undefined);
  }

  async #disarmOneShot(path: string, type: WatcherType, options: RequestOptions = {}): Promise<void> {
    if (isFinal(this.state)) return;
    try {
      await this.#request(
        { op: 'removeWatches', body: { path, type: WATCHER_TYPES[type] }, path, finish: noop },
        options,
      );
    } catch (error) {
      // Connection loss removes the watch too, because the next connection only restores watches still in use.
      const code = codeOf(error) ?? '';
      if (code !== 'connection_loss' && !WATCH_GONE_CODES.has(code)) throw error;
    }
  }

  /** Cleans up after a failed `addWatch`. Unless the server rejected it, the watch may still get registered. */
  #discardWatch(path: string, watch: { handle: WatchHandle; mode: AddWatchMode; error: unknown }): void {
    const code = codeOf(watch.error);
    if (code === 'deadline_exceeded' || code === 'aborted') watch.handle.close().catch(() => undefined);
    else this.#session.watches.unwant(path, watch);
  }

  /** Releases a handle, then removes the server-side watch or downgrades it to the mode that other handles need. */
  async #disarm(path: string, watch: { readonly handle: WatchHandle; readonly mode: AddWatchMode }): Promise<void> {
    const left = this.#session.watches.unwant(path, watch);
    if (isFinal(this.state)) return;
    if (left === watch.mode) return;
    try {
      if (left === 'nothing')
        await this.#request({ op: 'removeWatches', body: { path, type: WATCHER_TYPES.any }, finish: noop });
      else await this.#request({ op: 'addWatch', body: { path, mode: ADD_WATCH_MODES[left] }, finish: noop });
    } catch (error) {
      // The watch or its session no longer exists, so there is nothing to remove.
      if (!WATCH_GONE_CODES.has(codeOf(error) ?? '')) throw error;
    }
  }

  #validateAndRequest<T>(call: Call<T> & { readonly path: string }, options: RequestOptions): Promise<T> {
    const fault = validateArguments(call.path);
    return fault === undefined ? this.#request(call, options) : rejectInvalid(call.op, call.path, fault);
  }

  #request<T>(call: Call<T>, options: RequestOptions = {}): Promise<T> {
    return this.#promise(call, options, this.#submit);
  }

  readonly #submit = (request: Request): void => this.#session.submit(request);

  #promise<T>(call: Call<T>, options: RequestOptions, submit: (request: Request) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const timeoutMs = options.timeoutMs ?? this.#settings.requestTimeoutMs;
      const request = new Request(call, this.#settings.clock.now() + timeoutMs, { resolve, reject });
      if (options.signal !== undefined) bindAbortSignal(options.signal, request);
      if (request.phase !== 'settled') submit(request);
    });
  }
}

/** Creates a client and connects in the background. Requests are queued until the session is established. */
export function createClient(options: ClientOptions): Client {
  return new Client(options);
}

/**
 * Creates a client and waits for its session, for at most the session timeout.
 *
 * @throws ClientError `unreachable` if no server responded, `auth_failed` if the credentials were rejected
 * @example
 * const client = await connect({ servers: '127.0.0.1:2181/my-app' });
 */
export async function connect(options: ClientOptions): Promise<Client> {
  const client = createClient(options);
  try {
    await client.connected();
  } catch (error) {
    await client.close();
    throw error;
  }
  return client;
}

type ReadOp = 'exists' | 'getData' | 'getChildren';
type Read<T> = Omit<Call<T>, 'body' | 'answered' | 'answeredLate'> & { readonly op: ReadOp; readonly path: string };

const WATCH_GONE_CODES: ReadonlySet<string> = new Set([
  'no_watcher',
  'session_expired',
  'client_closed',
  'auth_failed',
]);

/** Error codes after which the server's response may still arrive. */
const LATE_RESPONSE_CODES: ReadonlySet<string> = new Set(['aborted', 'deadline_exceeded']);

const noop = (): void => undefined;
const identity = <T>(reply: T): T => reply;
const pickStat = (reply: { readonly stat: Stat }): Stat => reply.stat;
const pickChildren = (reply: ReplyOf<'getChildren'>): readonly string[] => reply.children;
const toReadResults = (reply: ReplyOf<'multiRead'>): readonly ReadResult[] => reply.map(readResult);

function rejectInvalid<T>(op: string, path: string, why: string): Promise<T> {
  return Promise.reject(clientError({ code: 'invalid_argument', outcome: 'failed', op, path }, why));
}

/** Returns the kind of one-shot watch that a read registered, given its result code. */
function oneShotKind(op: ReadOp, error: ErrorName): OneShotKind | undefined {
  if (error === 'ok') return op === 'getChildren' ? 'children' : 'data';
  return op === 'exists' && error === 'no_node' ? 'absent' : undefined;
}

function bindAbortSignal(signal: AbortSignal, request: Request): void {
  const abort = () => request.fail('aborted');
  if (signal.aborted) return abort();
  request.onSettled = onAbort(signal, abort);
}

function toReadTrailer(options: MultiReadOptions): readonly number[] | undefined {
  const { truncateAfterBytes, firstLines = false, known, changedSince = known && 0 } = options;
  if (truncateAfterBytes === undefined && !firstLines && changedSince === undefined) return undefined;
  const trailer = [truncateAfterBytes ?? 2 ** 31 - 1, Number(firstLines)];
  if (changedSince !== undefined) trailer.push(Math.floor(changedSince / 2 ** 32), changedSince | 0);
  for (const word of known ?? []) trailer.push(word);
  return trailer;
}
