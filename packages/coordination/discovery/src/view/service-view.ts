import type { Znode } from '@reeve/client';
import { requireKnownOptions } from '../discovery-error.ts';
import { decodeInstance } from '../instance/instance-record.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
import { DEFAULT_SERVICES_ROOT, servicePath } from '../instance/service-paths.ts';
import type { ClientSource } from '../session/sessions.ts';
import { ChildrenView, type ViewStateEvent } from './children-view.ts';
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

/**
 * A live cache of the instances of a service, like Curator's `ServiceCache`. While disconnected, it keeps the last
 * known instances. With a `Sessions` source, it survives session expiry.
 *
 * @example
 * const view = new ServiceView(sessions, { service: 'api' });
 * view.events.subscribe((event) => console.log(event.kind));
 * await view.start();
 */
export class ServiceView extends ChildrenView<ViewEvent> {
  readonly #service: string;
  readonly #czxids = new Map<string, number>();
  readonly #instances = new Map<string, ServiceInstance>();
  readonly #broken = new Map<string, string>();
  readonly #departed = new DepartedInstances();

  constructor(source: ClientSource, options: ViewOptions) {
    requireKnownOptions(options, 'ServiceView', { service: true, root: true });
    const { service, root = DEFAULT_SERVICES_ROOT } = options;
    super(source, servicePath(root, service));
    this.#service = service;
  }

  /** A live map of all instances by id, in any state. */
  get instances(): ReadonlyMap<string, ServiceInstance> {
    return this.#instances;
  }

  /** A live map of the znodes that do not hold a valid instance: the reason, by id. */
  get broken(): ReadonlyMap<string, string> {
    return this.#broken;
  }

  protected update(id: string, { data, stat }: Znode): void {
    const read = decodeInstance({ service: this.#service, id }, data ?? new Uint8Array());
    if (!read.ok) return this.#markBroken(id, read.reason);
    this.#broken.delete(id);
    this.#applyInstance(read.instance, stat.czxid);
  }

  /** @param czxid the creation zxid of the znode. It changes when the instance registers again. */
  #applyInstance(instance: ServiceInstance, czxid: number): void {
    const { id } = instance;
    if (this.#czxids.get(id) !== czxid) this.remove(id);
    const before = this.#instances.get(id);
    this.#czxids.set(id, czxid);
    this.#instances.set(id, instance);
    if (before === undefined) {
      this.emit({ kind: this.#departed.returned(instance) ? 'returned' : 'appeared', instance });
    } else if (JSON.stringify(before) !== JSON.stringify(instance)) {
      this.emit({ kind: 'changed', instance, before });
    }
  }

  #markBroken(id: string, reason: string): void {
    const isKnown = this.#broken.get(id) === reason;
    this.remove(id);
    this.#broken.set(id, reason);
    if (!isKnown) this.emit({ kind: 'broken', id, reason });
  }

  protected remove(id: string): void {
    this.#broken.delete(id);
    this.#czxids.delete(id);
    const instance = this.#instances.get(id);
    if (instance === undefined) return;
    this.#instances.delete(id);
    this.#departed.gone(instance);
    this.emit({ kind: 'gone', instance });
  }
}
