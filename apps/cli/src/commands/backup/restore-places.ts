import { resolve } from 'node:path';
import { usageError } from '@reeve/command/cli-error';
import { readConfiguredFiles } from '@reeve/coordinator';
import { type HistoryTarget, parseBlobPlace } from '@reeve/history/backup';
import { readServeConfig } from '@reeve/serve/config/read-config';
import type { ServeConfig } from '@reeve/serve/config/schema';
import { locateData } from '@reeve/serve/data-layout';
import type { RawRestore } from './options.ts';

const PLACE_OPTIONS = ['dataDir', 'logDir', 'historyDir', 'database', 'blobs', 'agentDir'] as const;
/** A directory that was named takes precedence over the environment. */
const SQLITE = { REEVE_HISTORY_DATABASE: '' };

/** Where one machine keeps each part, and the users that its configuration runs them as. */
export interface RestorePlaces {
  readonly coordinator?: { readonly dataDirectory: string; readonly logDirectory: string } | undefined;
  readonly history?: HistoryTarget | undefined;
  readonly releases?: string | undefined;
  /** The namespace of the agent, if the options or the configuration name it. */
  readonly namespace?: string | undefined;
  /** True if the member's id must be in a `myid` file. */
  readonly needsId?: boolean;
  /** The directory of `reeve serve`, which may contain the others. */
  readonly dataDir?: string;
  readonly user?: string | undefined;
  readonly agentUser?: string | undefined;
  /** The variables that the configuration gives to backups, such as the keys of their bucket. */
  readonly backupEnv?: Readonly<Record<string, string>> | undefined;
}

/** @throws CliError `usage` */
export async function findPlaces(raw: RawRestore): Promise<RestorePlaces> {
  const given = PLACE_OPTIONS.filter((name) => raw[name] !== undefined);
  const empty = given.find((name) => raw[name]?.trim() === '');
  if (empty !== undefined) throw usageError(`${toFlag(empty)} is empty`);
  const config = raw.config ?? (given.length === 0 ? process.env.REEVE_CONFIG || undefined : undefined);
  const isZooCfg = config !== undefined && /\.(cfg|properties)$/i.test(config);
  const conflict = given.find((name) => !isZooCfg || name === 'dataDir' || name === 'logDir');
  if (config !== undefined && conflict !== undefined)
    throw usageError(`--config cannot be combined with ${toFlag(conflict)}`, 'Set it in the file.');
  if (raw.namespace !== undefined && raw.agentDir === undefined)
    throw usageError(
      '--namespace requires --agent-dir',
      'It selects the releases for that agent. The other data is restored for all namespaces.',
    );
  const all =
    config === undefined || isZooCfg ? await fromOptions(raw, config) : await fromConfig(await readServeConfig(config));
  const absent = raw.only?.find((part) => all[part] === undefined);
  if (absent !== undefined)
    throw usageError(`This server has no place for ${absent}`, 'Run it on a server that has, or name the directory.');
  const pick = <Part extends 'coordinator' | 'history' | 'releases'>(part: Part) =>
    (raw.only?.includes(part) ?? true) ? all[part] : undefined;
  const picked = { coordinator: pick('coordinator'), history: pick('history'), releases: pick('releases') };
  if (Object.values(picked).some((place) => place !== undefined)) return { ...all, ...picked };
  throw usageError('There is nowhere to restore to', 'Pass --config FILE or --data-dir DIRECTORY.');
}

function toFlag(name: string): string {
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

async function fromConfig(config: ServeConfig): Promise<RestorePlaces> {
  const { dataDir, historyDir, agentDir } = locateData(config);
  const { coordinator = {}, history = {}, agent, user } = config;
  const zooCfg =
    coordinator === false || coordinator.config === undefined
      ? undefined
      : await readConfiguredFiles(coordinator.config);
  const own = coordinator && { dataDirectory: dataDir, logDirectory: coordinator.logDir ?? dataDir };
  return {
    coordinator: zooCfg ?? (own || undefined),
    history:
      history === false
        ? undefined
        : toHistoryTarget({ ...history, directory: historyDir }, { ...history.env, ...(history.dataDir && SQLITE) }),
    releases: agent ? agentDir : undefined,
    namespace: (agent || undefined)?.namespace,
    needsId: zooCfg?.isMember === true && config.id === undefined,
    dataDir,
    user,
    agentUser: (agent || undefined)?.user ?? user,
    backupEnv: (config.backup || undefined)?.env,
  };
}

async function fromOptions(raw: RawRestore, zooCfgFile: string | undefined): Promise<RestorePlaces> {
  const { dataDir, logDir, historyDir, database, blobs, agentDir } = raw;
  if (historyDir !== undefined && database !== undefined)
    throw usageError('Only one of --history-dir and --database can be used');
  if (logDir !== undefined && dataDir === undefined) throw usageError('--log-dir requires --data-dir');
  const layout = dataDir === undefined ? undefined : locateData({ dataDir });
  const zooCfg = zooCfgFile === undefined ? undefined : await readConfiguredFiles(zooCfgFile);
  const directory = historyDir === undefined ? layout?.historyDir : resolve(historyDir);
  const env = historyDir === undefined ? {} : SQLITE;
  const history = toHistoryTarget({ directory, database, blobs }, env);
  if (history === undefined && blobs !== undefined) throw usageError('--blobs requires --history-dir or --database');
  return {
    coordinator:
      zooCfg ?? (layout && { dataDirectory: layout.dataDir, logDirectory: resolve(logDir ?? layout.dataDir) }),
    history,
    releases: agentDir === undefined ? layout?.agentDir : resolve(agentDir),
    namespace: raw.namespace,
    needsId: zooCfg?.isMember === true,
  };
}

/** Reads the same variables as `reeve history`. No message quotes the URL, which may hold a password. */
function toHistoryTarget(
  given: Partial<Record<'directory' | 'database' | 'blobs', string | undefined>>,
  overrides: Readonly<Record<string, string>> = {},
): HistoryTarget | undefined {
  const env = { ...process.env, ...overrides };
  const url = (given.database ?? env.REEVE_HISTORY_DATABASE)?.trim() || undefined;
  const blobs = given.blobs ?? (env.REEVE_HISTORY_BLOBS || undefined);
  const { directory } = given;
  if (url !== undefined && !/^postgres(ql)?:\/\/[^\r\n]*$/.test(url))
    throw usageError(
      'The database of history is not a PostgreSQL URL',
      'Example: postgres://reeve:PASSWORD@db.example.com/reeve.',
    );
  const database: HistoryTarget['database'] | undefined =
    url === undefined
      ? directory === undefined
        ? undefined
        : { kind: 'sqlite', directory }
      : { kind: 'postgres', url };
  return database && { database, s3: parseBlobPlace(blobs, env).s3 };
}
