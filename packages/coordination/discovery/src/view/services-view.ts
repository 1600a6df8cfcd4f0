import { DEFAULT_SERVICES_ROOT } from '../instance/service-paths.ts';
import type { ClientSource } from '../session/sessions.ts';
import { ChildrenView, type ViewStateEvent } from './children-view.ts';

/** Events emitted by a `ServicesView`. */
export type ServicesEvent =
  | { readonly kind: 'appeared'; readonly service: string }
  /** The service was removed, some time after its last instance. */
  | { readonly kind: 'gone'; readonly service: string }
  | ViewStateEvent;

/**
 * A live cache of the names of all services.
 *
 * @example
 * const services = new ServicesView(sessions);
 * await services.start();
 * console.log([...services.names]);
 */
export class ServicesView extends ChildrenView<ServicesEvent> {
  readonly #names = new Set<string>();

  /** @param root the root znode of all services. Default: `/reeve/services`. */
  constructor(source: ClientSource, { root = DEFAULT_SERVICES_ROOT }: { readonly root?: string | undefined } = {}) {
    super(source, root);
  }

  /** A live set of all service names, including services without instances. */
  get names(): ReadonlySet<string> {
    return this.#names;
  }

  protected update(service: string): void {
    if (this.#names.has(service)) return;
    this.#names.add(service);
    this.emit({ kind: 'appeared', service });
  }

  protected remove(service: string): void {
    if (this.#names.delete(service)) this.emit({ kind: 'gone', service });
  }
}
