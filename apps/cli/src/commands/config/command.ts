import type { Command } from 'commander';
import type { Act } from '../action.ts';
import { addConfigExec } from './exec-command.ts';
import { addConfigHistory } from './history-command.ts';
import { addConfigRead } from './read-command.ts';
import { addConfigRollout } from './rollout-command.ts';
import { addConfigSchema } from './schema-command.ts';
import { addConfigWatch } from './watch-command.ts';
import { addConfigWrite } from './write-command.ts';

/** `reeve config`. `line` holds the arguments after "--". */
export function addConfig(program: Command, act: Act, line?: readonly string[]): void {
  const config = program
    .command('config')
    .summary('Manage dynamic configuration')
    .description(
      'Store and watch configuration under keys such as billing/limits/max, with history, schema validation and ' +
        'staged rollouts.',
    );
  addConfigRead(config, act);
  addConfigWrite(config, act);
  addConfigWatch(config, act);
  addConfigHistory(config, act);
  addConfigExec(config, act, line);
  addConfigSchema(config, act);
  addConfigRollout(config, act);
}
