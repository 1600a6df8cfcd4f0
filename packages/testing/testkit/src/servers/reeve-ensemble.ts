import { type Ensemble, type EnsembleOptions, startEnsemble } from './ensemble.ts';
import { coordinatorCommand } from './reeve-coordinator.ts';

/**
 * Starts an ensemble of Reeve coordinators from the bundle. It is stopped after the test file.
 *
 * @throws TestkitError `not_installed`
 */
export async function startReeveEnsemble(options: EnsembleOptions = {}): Promise<Ensemble> {
  return startEnsemble({ name: 'Reeve', command: coordinatorCommand }, options);
}
