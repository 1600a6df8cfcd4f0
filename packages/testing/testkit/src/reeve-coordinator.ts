import { type EngineOptions, EngineProcess } from './engine-process.ts';
import { freePort } from './free-port.ts';
import { type ReeveBuild, reeveCommand } from './reeve-build.ts';

/**
 * Starts Reeve's own coordinator, as a user would, in a process that ends with the test file. The workspace must be
 * built.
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
 * What runs a coordinator with this `zoo.cfg`.
 *
 * @param build another one than that of this workspace
 * @throws TestkitError `not_installed`
 */
export function coordinatorCommand(configFile: string, build?: ReeveBuild): readonly string[] {
  return reeveCommand(['coordinator', '--config', configFile], build);
}
