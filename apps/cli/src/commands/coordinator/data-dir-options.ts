import type { DataDirectories } from '@reeve/archive';
import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { wholeNumber } from '@reeve/command/input/numbers';
import type { Command } from 'commander';
import { createLogger } from '../../logger.ts';

/** Parsed options that locate a coordinator's data. */
export interface RawDataDirs {
  readonly config?: string;
  readonly dataDir?: string;
  readonly logDir?: string;
}

/** Adds `--data-dir`, `--log-dir` and `--config`. `reeve coordinator` consumes two of them, so use `optsWithGlobals()`. */
export function withDataDirOptions(command: Command): Command {
  return command
    .option('--data-dir <directory>', 'Data directory of the coordinator')
    .option('--log-dir <directory>', 'Transaction log directory, if separate')
    .option('--config <file>', 'Read both directories from this zoo.cfg file');
}

/** A coordinator's directories, and what its configuration file says about them. */
export interface ResolvedDataDirs extends DataDirectories {
  readonly otherFiles: readonly string[];
  readonly isMember: boolean;
}

/** Resolves the data and log directories from the options. */
export async function resolveDataDirs(
  context: Context,
  { config, dataDir, logDir }: RawDataDirs,
): Promise<ResolvedDataDirs> {
  const logger = await createLogger({ name: 'coordinator', level: context.settings.logLevel });
  if (config !== undefined && (dataDir !== undefined || logDir !== undefined)) {
    throw usageError('--config cannot be combined with --data-dir or --log-dir', 'Set the directories in the file.');
  }
  if (config !== undefined) {
    const { readConfiguredFiles } = await import('@reeve/coordinator');
    return { ...(await readConfiguredFiles(config)), logger };
  }
  if (dataDir === undefined) {
    throw usageError('A data directory is required', 'Pass --data-dir DIRECTORY or --config FILE.');
  }
  return { dataDirectory: dataDir, logDirectory: logDir ?? dataDir, otherFiles: [], isMember: false, logger };
}

export function withFenceAbove(command: Command): Command {
  return command.option(
    '--fence-above <token>',
    'Highest fencing token issued so far; only needed with a wrong clock, or soon after another restore',
    wholeNumber({ min: 0, max: Number.MAX_SAFE_INTEGER }),
  );
}
