import { type Clock, codeOf, deferred, ignoreCodes, invariant, type OptionNames, SingleFlight } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import { type Coordination, monotonicClock } from '@reeve/client';
import {
  EventHub,
  ensureContainer,
  PersistentEphemeral,
  type PersistentEphemeralEvent,
  type RecipeEvents,
  raceWithAbort,
  recipeError,
  retrying,
  toAbortSignal,
  type WaitOptions,
} from '@reeve/recipes';
import { invalidInstance, requireKnownOptions } from '../discovery-error.ts';
import { encodeInstance } from '../instance/instance-record.ts';
import { type ChangeableFields, changedInstance, type NewInstance, newInstance } from '../instance/new-instance.ts';
import type { InstanceState, ServiceInstance } from '../instance/service-instance.ts';
import { DEFAULT_SERVICES_ROOT, servicePath } from '../instance/service-paths.ts';
import { Probe, type ProbeEvent, type ProbeOptions } from '../probe/probe.ts';
import { type ClientSource, followSessions } from '../session/sessions.ts';

/**
 * `registering`: the znode is being created or recreated. `registered`: the instance is visible to clients. `lost`: the
 * session ended and will not be renewed, or the server rejected a request. `lost` and `stopped` are terminal.
 */
export type RegistrationState = 'idle' | 'registering' | 'registered' | 'lost' | 'stopped';

/** Events emitted by a `Registration`. */
export type RegistrationEvent =
  /** The instance became visible to clients. Emitted again after each re-registration. */
  | { readonly kind: 'registered'; readonly path: string }
  /** The session expired or the znode was deleted. The instance is being registered again. */
  | { readonly kind: 'interrupted' }
  /** The instance is now up, down or draining. `cause` is the health check error. */
  | { readonly kind: 'state'; readonly state: InstanceState; readonly cause?: unknown }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** Options of `Registration`. */
export interface RegistrationOptions extends NewInstance {
  /** The root znode of all services. Default: `/reeve/services`. */
  readonly root?: string | undefined;
  /** A health check. The instance is `down` until the check first passes, and whenever it fails. */
  readonly probe?: ProbeOptions | undefined;
  /** Minimum interval between load updates, in milliseconds. Default: 1,000. */
  readonly loadEveryMs?: number;
  /** The source of the registration time. Default: `monotonicClock`. */
  readonly clock?: Clock;
}

const OPTION_NAMES: OptionNames<RegistrationOptions> = {
  service: true,
  id: true,
  address: true,
  port: true,
  sslPort: true,
  uriSpec: true,
  metadata: true,
  labels: true,
  weight: true,
  root: true,
  probe: true,
  loadEveryMs: true,
  clock: true,
};

/** Options of `drain`. */
export interface DrainOptions {
  /** Time for clients to notice and for active calls to finish, in milliseconds. Default: 5,000. */
  readonly graceMs?: number;
  /** Ends the grace period early. */
  readonly signal?: AbortSignal | undefined;
}

const DRAIN_GRACE_MS = 5_000;
const LOAD_EVERY_MS = 1_000;

/**
 * Registers a service instance as an ephemeral znode, which disappears when the process dies. The znode is recreated if
 * it is deleted. With a `Sessions` source, it is also recreated after session expiry.
 *
 * @example
 * const registration = new Registration(sessions, { service: 'api', address: '10.0.0.7', port: 8080 });
 * await registration.start();
 * process.once('SIGTERM', () => registration.drain());
 */
export class Registration {
  readonly path: string;
  readonly events: RecipeEvents<RegistrationEvent>;
  readonly #source: ClientSource;
  readonly #hub: EventHub<RegistrationEvent>;
  readonly #probe: Probe | undefined;
  readonly #loadEveryMs: number;
  readonly #ended = new AbortController();
  readonly #registered = deferred();
  /** Writes are serialized, so that the latest one wins. */
  readonly #writes = new SingleFlight(() => this.#write());
  #instance: ServiceInstance;
  #state: RegistrationState = 'idle';
  #loadTimer: NodeJS.Timeout | undefined;
  #nextLoadAt = 0;
  #node: PersistentEphemeral | undefined;
  #detach: () => void = () => undefined;

  /** @throws DiscoveryError `invalid_instance` */
  constructor(source: ClientSource, options: RegistrationOptions) {
    requireKnownOptions(options, 'Registration', OPTION_NAMES);
    const { root = DEFAULT_SERVICES_ROOT, probe, loadEveryMs = LOAD_EVERY_MS, clock = monotonicClock } = options;
    const instance = newInstance(options, Math.round(clock.now()));
    this.#source = source;
    this.#instance = probe === undefined ? instance : { ...instance, state: 'down' };
    this.path = `${servicePath(root, instance.service)}/${instance.id}`;
    this.#hub = new EventHub(this.path);
    this.events = this.#hub;
    this.#loadEveryMs = loadEveryMs;
    this.#probe = probe === undefined ? undefined : new Probe(probe);
    this.#probe?.events.subscribe((event) => this.#onProbeEvent(event));
  }

  get state(): RegistrationState {
    return this.#state;
  }

  /** The current instance record, including changes that have not been written yet. */
  get instance(): ServiceInstance {
    return this.#instance;
  }

  /**
   * Registers the instance and resolves once it is visible. If another session holds its id, as after a restart, waits
   * up to two session timeouts for that session to end.
   *
   * @throws RecipeError `name_taken`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    this.#state = 'registering';
    this.#probe?.start();
    this.#detach = followSessions(this.#source, {
      path: this.path,
      begin: (client) => void this.#register(client).catch((error) => this.#failed(error)),
      over: (cause) => this.#lose(cause),
    });
    const wanted = toAbortSignal(options);
    try {
      await raceWithAbort(wanted, this.path, this.#registered.promise);
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /**
   * Updates the instance. Resolves once the change is written, or deferred to the next registration.
   *
   * @throws DiscoveryError `invalid_instance`
   * @throws ClientError if the server rejects a request
   */
  async update(fields: ChangeableFields): Promise<void> {
    this.#instance = changedInstance(this.#instance, fields);
    await this.#writes.run();
  }

  /** Reports the instance's load, such as its active requests. The latest value is written every `loadEveryMs`. */
  reportLoad(load: number): void {
    if (!(load >= 0 && load < Number.POSITIVE_INFINITY))
      throw invalidInstance(`The load must be a finite number of at least 0; got ${load}.`);
    if (load === this.#instance.load) return;
    this.#instance = { ...this.#instance, load };
    this.#loadTimer ??= setTimeout(() => this.#publishLoad(), this.#nextLoadAt - performance.now());
  }

  /** Shuts down gracefully: marks the instance as `draining`, waits for the grace period and deregisters it. */
  async drain({ graceMs = DRAIN_GRACE_MS, signal }: DrainOptions = {}): Promise<void> {
    if (this.#state === 'registering' || this.#state === 'registered') {
      this.#setInstanceState('draining');
      await sleep(graceMs, { signal: toAbortSignal({ signal }, this.#ended.signal) }).catch(() => undefined);
    }
    await this.stop();
  }

  /**
   * Deregisters immediately. Takes at most two seconds. While disconnected it returns at once, and the znode is deleted
   * on reconnect or session expiry. Idempotent.
   */
  async stop(): Promise<void> {
    if (this.#state === 'stopped') return;
    if (this.#state !== 'lost') this.#end('stopped', recipeError('stopped', this.path));
    await Promise.all([this.#probe?.stop(), this.#node?.stop()]);
  }

  async #register(client: Coordination): Promise<void> {
    // The service's znode is a container, so the server deletes it some time after its last instance.
    const service = this.path.slice(0, this.path.lastIndexOf('/'));
    await retrying({ client, path: this.path, stopped: this.#ended.signal }, () => ensureContainer(client, service));
    if (this.#ended.signal.aborted) return;
    const node = new PersistentEphemeral(client, { path: this.path, data: encodeInstance(this.#instance) });
    this.#node = node;
    node.events.subscribe((event) => this.#nodeChanged(event));
    await node.start();
  }

  #nodeChanged(event: PersistentEphemeralEvent): void {
    switch (event.kind) {
      case 'created':
        this.#state = 'registered';
        this.#registered.resolve();
        return this.#hub.emit({ kind: 'registered', path: this.path });
      case 'removed':
        return this.#interrupted();
      case 'lost':
        return this.#failed(event.cause);
    }
  }

  /** Session expiry is only an interruption. The source reports whether another session follows. */
  #failed(cause: unknown): void {
    if (codeOf(cause) === 'session_over') this.#interrupted();
    else this.#lose(cause);
  }

  #interrupted(): void {
    if (this.#state !== 'registered') return;
    this.#state = 'registering';
    this.#hub.emit({ kind: 'interrupted' });
  }

  #onProbeEvent(event: ProbeEvent): void {
    if (this.#instance.state === 'draining') return;
    if (event.kind === 'well') this.#setInstanceState('up');
    else this.#setInstanceState('down', event.cause);
  }

  #setInstanceState(state: InstanceState, cause?: unknown): void {
    const isNew = state !== this.#instance.state;
    this.#instance = { ...this.#instance, state };
    if (isNew) this.#publishSoon();
    // Emit even if the state is unchanged: the initial `down` was assumed, and the first failed check confirms it.
    this.#hub.emit({ kind: 'state', state, ...(cause !== undefined && { cause }) });
  }

  #publishLoad(): void {
    this.#loadTimer = undefined;
    this.#nextLoadAt = performance.now() + this.#loadEveryMs;
    this.#publishSoon();
  }

  #publishSoon(): void {
    this.#writes.run().catch((error) => this.#failed(error));
  }

  async #write(): Promise<void> {
    // The ignored errors are harmless: the next session registers the current record, and after a stop the record is gone.
    await this.#node?.update(encodeInstance(this.#instance)).catch(ignoreCodes('session_over', 'stopped'));
  }

  #lose(cause: unknown): void {
    if (this.#state === 'lost' || this.#state === 'stopped') return;
    this.#end('lost', cause);
    this.#hub.emit({ kind: 'lost', cause });
    this.#hub.end();
    void this.#probe?.stop();
    // The session may live on: then the znode must go.
    this.#node?.stop().catch(() => undefined);
  }

  #end(state: 'lost' | 'stopped', cause: unknown): void {
    this.#state = state;
    this.#ended.abort(recipeError(state === 'lost' ? 'session_over' : 'stopped', this.path));
    this.#registered.reject(cause);
    this.#detach();
    clearTimeout(this.#loadTimer);
    if (state === 'stopped') this.#hub.end();
  }
}
