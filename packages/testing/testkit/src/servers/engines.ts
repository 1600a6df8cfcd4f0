import { IS_THOROUGH } from '../test-settings.ts';
import { startApacheZooKeeper } from './apache-zookeeper.ts';
import type { Engine } from './engine.ts';
import type { EngineOptions } from './engine-process.ts';
import { startReeveCoordinator } from './reeve-coordinator.ts';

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
