import type { CliCommand } from '../action.ts';
import { addConfigExec } from './exec-command.ts';
import { addConfigHistory } from './history-command.ts';
import { addConfigRead } from './read-command.ts';
import { addConfigRollout } from './rollout-command.ts';
import { addConfigSchema } from './schema-command.ts';
import { addConfigWatch } from './watch-command.ts';
import { addConfigWrite } from './write-command.ts';

/** `reeve config`. */
export function addConfig(program: CliCommand): void {
  const config = program
    .command('config')
    .summary('Manage dynamic configuration')
    .description(
      'Store and watch configuration under keys such as billing/limits/max, with history, schema validation and ' +
        'staged rollouts.',
    );
  addConfigRead(config);
  addConfigWrite(config);
  addConfigWatch(config);
  addConfigHistory(config);
  addConfigExec(config);
  addConfigSchema(config);
  addConfigRollout(config);
}
