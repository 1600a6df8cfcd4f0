import { endpointOf, type ServiceInstance } from '../instance/service-instance.ts';

/** Maximum number of departed instances to remember. */
const GONE_MAX = 1_024;

/** Remembers departed instances by id and address, to distinguish a returning instance from a new one. */
export class DepartedInstances {
  /** Ids and addresses, oldest first. */
  readonly #gone = new Set<string>();

  gone(instance: ServiceInstance): void {
    for (const key of identityKeys(instance)) {
      this.#gone.delete(key);
      this.#gone.add(key);
    }
    for (const oldest of this.#gone) {
      if (this.#gone.size <= GONE_MAX * 2) return;
      this.#gone.delete(oldest);
    }
  }

  /** Whether the instance departed earlier. If so, it is forgotten. */
  returned(instance: ServiceInstance): boolean {
    const known = identityKeys(instance).filter((key) => this.#gone.delete(key));
    return known.length > 0;
  }
}

function identityKeys(instance: ServiceInstance): readonly string[] {
  return [`id ${instance.id}`, `at ${endpointOf(instance)}`];
}
