import type { Znode } from '@reeve/client';
import { EventHub, type RecipeEvents, type WaitOptions } from '@reeve/recipes';
import { requireKnownOptions } from '../discovery-error.ts';
import { decodeInstance } from '../instance/instance-record.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
import { DEFAULT_SERVICES_ROOT, servicePath } from '../instance/service-paths.ts';
import type { ClientSource } from '../session/sessions.ts';
import { ChildrenWatcher, VIEW_EVENTS_WAITING_MAX, type ViewState, type ViewStateEvent } from './children-watcher.ts';
import { DepartedInstances } from './departed-instances.ts';

/** Events emitted by a `ServiceView`. */
export type ViewEvent =
  | { readonly kind: 'appeared'; readonly instance: ServiceInstance }
  /** An instance came back with the same id or address. */
  | { readonly kind: 'returned'; readonly instance: ServiceInstance }
  /** The instance's record changed, such as its state, load, weight or metadata. */
  | { readonly kind: 'changed'; readonly instance: ServiceInstance; readonly before: ServiceInstance }
  /** The instance deregistered, or its session expired. */
  | { readonly kind: 'gone'; readonly instance: ServiceInstance }
  /** A znode does not hold a valid instance, and is ignored. */
  | { readonly kind: 'broken'; readonly id: string; readonly reason: string }
  | ViewStateEvent;

/** Options of `ServiceView`. */
export interface ViewOptions {
  readonly service: string;
  /** The root znode of all services. Default: `/reeve/services`. */
  readonly root?: string | undefined;
}

interface InstanceNode {
  readonly instance: ServiceInstance;
  /** The creation zxid of the znode. It changes when the instance registers again. */
  readonly czxid: number;
}

/**
 * A live cache of the instances of a service, like Curator's `ServiceCache`. While disconnected, it keeps the last
 * known instances. With a `Sessions` source, it survives session expiry.
 *
 * @example
 * const view = new ServiceView(sessions, { service: 'api' });
 * view.events.subscribe((event) => console.log(event.kind));
 * await view.start();
 */
export class ServiceView {
  readonly path: string;
  readonly events: RecipeEvents<ViewEvent>;
  readonly #service: string;
  readonly #hub: EventHub<ViewEvent>;
  readonly #watcher: ChildrenWatcher;
  readonly #czxids = new Map<string, number>();
  readonly #instances = new Map<string, ServiceInstance>();
  readonly #broken = new Map<string, string>();
  readonly #departed = new DepartedInstances();

  constructor(source: ClientSource, options: ViewOptions) {
    requireKnownOptions(options, 'ServiceView', { service: true, root: true });
    const { service, root = DEFAULT_SERVICES_ROOT } = options;
    this.#service = service;
    this.path = servicePath(root, service);
    this.#hub = new EventHub(this.path, { waitingMax: VIEW_EVENTS_WAITING_MAX });
    this.events = this.#hub;
    this.#watcher = new ChildrenWatcher(source, {
      path: this.path,
      onChild: (event) =>
        event.kind === 'removed' ? this.#remove(event.name) : this.#applyZnode(event.name, event.znode),
      onState: (turn, names) => this.#onState(turn, names),
    });
  }

  get state(): ViewState {
    return this.#watcher.state;
  }

  /** A live map of all instances by id, in any state. */
  get instances(): ReadonlyMap<string, ServiceInstance> {
    return this.#instances;
  }

  /** A live map of the znodes that do not hold a valid instance: the reason, by id. */
  get broken(): ReadonlyMap<string, string> {
    return this.#broken;
  }

  /**
   * Starts watching and resolves once the instances are loaded. The service need not exist.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#watcher.start(options);
  }

  /** Stops watching without emitting an event. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    this.#hub.end();
    await this.#watcher.stop();
  }

  #applyZnode(id: string, { data, stat }: Znode): void {
    const read = decodeInstance({ service: this.#service, id }, data ?? new Uint8Array());
    if (!read.ok) return this.#markBroken(id, read.reason);
    this.#broken.delete(id);
    this.#applyInstance({ instance: read.instance, czxid: stat.czxid });
  }

  #applyInstance({ instance, czxid }: InstanceNode): void {
    const { id } = instance;
    if (this.#czxids.get(id) !== czxid) this.#remove(id);
    const before = this.#instances.get(id);
    this.#czxids.set(id, czxid);
    this.#instances.set(id, instance);
    if (before === undefined) {
      this.#hub.emit({ kind: this.#departed.returned(instance) ? 'returned' : 'appeared', instance });
    } else if (JSON.stringify(before) !== JSON.stringify(instance)) {
      this.#hub.emit({ kind: 'changed', instance, before });
    }
  }

  #markBroken(id: string, reason: string): void {
    const isKnown = this.#broken.get(id) === reason;
    this.#remove(id);
    this.#broken.set(id, reason);
    if (!isKnown) this.#hub.emit({ kind: 'broken', id, reason });
  }

  #remove(id: string): void {
    this.#broken.delete(id);
    this.#czxids.delete(id);
    const instance = this.#instances.get(id);
    if (instance === undefined) return;
    this.#instances.delete(id);
    this.#departed.gone(instance);
    this.#hub.emit({ kind: 'gone', instance });
  }

  #onState(turn: ViewStateEvent, names: ReadonlySet<string>): void {
    if (turn.kind === 'ready') {
      for (const id of [...this.#instances.keys(), ...this.#broken.keys()]) if (!names.has(id)) this.#remove(id);
    }
    this.#hub.emit(turn);
    if (turn.kind === 'lost') this.#hub.end();
  }
}
