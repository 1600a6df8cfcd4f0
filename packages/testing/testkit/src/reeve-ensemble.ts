import { type Ensemble, type EnsembleOptions, startEnsemble } from './ensemble.ts';
import type { ReeveBuild } from './reeve-build.ts';
import { coordinatorCommand } from './reeve-coordinator.ts';

/**
 * Starts an ensemble of Reeve's own coordinators, as a user would, that ends with the test file. The workspace must be
 * built.
 *
 * @param build another one than that of this workspace
 * @throws TestkitError `not_installed`
 */
export async function startReeveEnsemble(options: EnsembleOptions = {}, build?: ReeveBuild): Promise<Ensemble> {
  return startEnsemble({ name: 'Reeve', command: (configFile) => coordinatorCommand(configFile, build) }, options);
}
