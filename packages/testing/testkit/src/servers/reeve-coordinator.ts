import { freePort } from '../network/free-port.ts';
import { reeveCommand } from '../reeve-build.ts';
import { type EngineOptions, EngineProcess } from './engine-process.ts';
import { type Ensemble, type EnsembleOptions, startEnsemble } from './ensemble.ts';

/**
 * Starts a Reeve coordinator from the bundle. It is stopped after the test file.
 *
 * @throws TestkitError `not_installed`
 */
export async function startReeveCoordinator(options: EngineOptions = {}): Promise<EngineProcess> {
  const coordinator = new EngineProcess({
    name: 'Reeve',
    port: await freePort(),
    options,
    command: coordinatorCommand,
  });
  await coordinator.start();
  return coordinator;
}

/**
 * Returns the argv that runs a coordinator with this `zoo.cfg`.
 *
 * @throws TestkitError `not_installed`
 */
export function coordinatorCommand(configFile: string): readonly string[] {
  return reeveCommand(['coordinator', '--config', configFile]);
}

/**
 * Starts an ensemble of Reeve coordinators from the bundle. It is stopped after the test file.
 *
 * @throws TestkitError `not_installed`
 */
export async function startReeveEnsemble(options: EnsembleOptions = {}): Promise<Ensemble> {
  return startEnsemble({ name: 'Reeve', command: coordinatorCommand }, options);
}
