import { IS_THOROUGH } from '../test-settings.ts';
import { startApacheZooKeeper } from './apache-zookeeper.ts';
import type { Engine } from './engine.ts';
import type { EngineOptions } from './engine-process.ts';
import { startReeveCoordinator, startReeveEnsemble } from './reeve-coordinator.ts';

/** A server implementation that shared tests run against. */
export interface EngineKind {
  readonly name: string;
  /** Starts a server that is stopped after the test file. */
  start(options?: EngineOptions): Promise<Engine>;
}

/** The servers that the client, the recipes and the scheduler must all work with. */
export const engineKinds: readonly EngineKind[] = [
  { name: 'Apache ZooKeeper', start: startApacheZooKeeper },
  { name: 'Reeve', start: startReeveCoordinator },
];

/**
 * The servers that third-party clients are tested against. A run against Apache ZooKeeper only validates the test itself,
 * so it is left to thorough runs.
 */
export const enginesForForeignClients: readonly EngineKind[] = engineKinds.filter(
  ({ start }) => IS_THOROUGH || start === startReeveCoordinator,
);

/** A standalone server or an ensemble. */
export interface Service {
  readonly members: readonly Engine[];
  /** Returns the leader, or the only server. */
  leader(): Promise<Engine>;
}

/** A deployment that the recipes are tested against. */
export interface ServiceKind {
  readonly name: string;
  /** Starts a service that is stopped after the test file. */
  start(options?: Pick<EngineOptions, 'tickMs'>): Promise<Service>;
}

/** The deployments that the recipes must work with. */
export const serviceKinds = {
  apache: { name: 'Apache ZooKeeper', start: async (options) => toService(await startApacheZooKeeper(options)) },
  reeve: { name: 'Reeve', start: async (options) => toService(await startReeveCoordinator(options)) },
  reeveOfThree: { name: 'a Reeve ensemble', start: startReeveEnsemble },
} as const satisfies Readonly<Record<string, ServiceKind>>;

function toService(engine: Engine): Service {
  return { members: [engine], leader: async () => engine };
}
