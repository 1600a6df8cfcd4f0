import { type Ensemble, type EnsembleOptions, startEnsemble } from './ensemble.ts';
import type { ReeveBuild } from './reeve-build.ts';
import { coordinatorCommand } from './reeve-coordinator.ts';

/**
 * Starts an ensemble of Reeve coordinators from the bundle. It is stopped after the test file.
 *
 * @param build the build to run; default: this checkout
 * @throws TestkitError `not_installed`
 */
export async function startReeveEnsemble(options: EnsembleOptions = {}, build?: ReeveBuild): Promise<Ensemble> {
  return startEnsemble({ name: 'Reeve', command: (configFile) => coordinatorCommand(configFile, build) }, options);
}
