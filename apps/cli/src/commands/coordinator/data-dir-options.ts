import type { DataDirectories } from '@reeve/archive';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { createLogger } from '../../logger.ts';

/** Parsed options that locate a coordinator's data. */
export interface RawDataDirs {
  readonly config?: string;
  readonly dataDir?: string;
  readonly logDir?: string;
}

/** Adds `--data-dir`, `--log-dir` and `--config`. */
export function withDataDirOptions(command: Command): Command {
  return command
    .option('--data-dir <directory>', 'Data directory of the coordinator')
    .option('--log-dir <directory>', 'Transaction log directory, if separate')
    .option('--config <file>', 'Read both directories from this zoo.cfg file');
}

/** Includes the parent's options, because `reeve coordinator` consumes --data-dir and --config itself. */
export function allOptions<Raw extends RawDataDirs>(command: Command): Raw {
  return command.optsWithGlobals<Raw>();
}

/** Resolves the data and log directories from the options. */
export async function resolveDataDirs(
  context: Context,
  { config, dataDir, logDir }: RawDataDirs,
): Promise<DataDirectories> {
  const logger = await createLogger({ name: 'coordinator', level: context.settings.logLevel });
  if (config !== undefined && (dataDir !== undefined || logDir !== undefined)) {
    throw usageError('--config cannot be combined with --data-dir or --log-dir', 'Set the directories in the file.');
  }
  if (config !== undefined) {
    const { configOfFile } = await import('@reeve/coordinator');
    // The coordinator reports warnings about the file when it starts.
    const quiet = await createLogger({ name: 'coordinator', level: 'silent' });
    const { dataDirectory, logDirectory } = await configOfFile(config, quiet);
    return { dataDirectory, logDirectory, logger };
  }
  if (dataDir === undefined) {
    throw usageError('A data directory is required', 'Pass --data-dir DIRECTORY or --config FILE.');
  }
  return { dataDirectory: dataDir, logDirectory: logDir ?? dataDir, logger };
}
