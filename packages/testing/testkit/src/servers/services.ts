import { startApacheZooKeeper } from './apache-zookeeper.ts';
import type { Engine } from './engine.ts';
import type { EngineOptions } from './engine-process.ts';
import { startReeveCoordinator } from './reeve-coordinator.ts';
import { startReeveEnsemble } from './reeve-ensemble.ts';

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
