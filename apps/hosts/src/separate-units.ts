import { parseArgs } from 'node:util';
import { messageOf } from '@reeve/base';
import { refusal } from '@reeve/command/cli-error';
import { parseEnvFile } from '@reeve/command/input/env-file';
import { AGENT_CERTIFICATE, type ClusterFiles } from './cluster-files.ts';
import type { HostSettings } from './serve-files.ts';

/** The units that `reeve.service` replaces. */
export const SEPARATE_UNITS = ['reeve-agent', 'reeve-history', 'reeve-master', 'reeve-coordinator'];

const AGENT_FLAGS = [
  ...['host', 'memory', 'data-dir', 'listen', 'port', 'stop-workers', 'finish-once', 'session-timeout', 'namespace'],
  ...['label', 'resource', 'devices', 'listen-cert', 'listen-key'],
];
const HISTORY_FLAGS = [
  ...['data-dir', 'database', 'database-file', 'blobs', 'host', 'port', 'advertise', 'cert-file', 'key-file'],
  ...['retain', 'retain-size', 'audit-retain', 'audit-retain-size', 'min-free', 'session-timeout'],
];
/** Repeatable flags of the form NAME=VALUE, and their keys. */
const MAPS: Readonly<Record<string, string>> = { label: 'labels', resource: 'resources', devices: 'devices' };
/** Variables that have a key of their own. */
const TRANSLATED = /^REEVE_(CONNECT|TLS_CA|AUTH|ROOT|LOG_LEVEL|(AGENT|HISTORY)_OPTIONS|HISTORY_DATABASE|LISTEN_CERT)$/;
const HOST_CERTIFICATE = '/etc/reeve/tls.pem';

/** A host that runs the separate units. */
export interface SeparateHost {
  readonly address: string;
  /** Its host name. */
  readonly name: string;
  readonly separateUnits: readonly string[];
}

/** Translates the environment files of a host's separate units. @throws CliError `refused` for a setting without a key */
export function translateUnits(files: ClusterFiles, { address, name, separateUnits }: SeparateHost): HostSettings {
  const read = (file: string) => parseEnvFile(files.get(`${address}/${file}`) ?? '', `${address}/${file}`);
  const readFor = (unit: string) => Object.fromEntries([...read('reeve.env'), ...read(`${unit}.env`)]);
  const [master, history, agent] = [readFor('master'), readFor('history'), readFor('agent')];
  const general = { root: master.REEVE_ROOT, logLevel: master.REEVE_LOG_LEVEL };
  const common = {
    general: Object.fromEntries(Object.entries(general).filter(([, value]) => value)),
    env: listOthers(master),
  };
  const translateAgent = () => {
    const keys = translateFlags(agent.REEVE_AGENT_OPTIONS, AGENT_FLAGS, `REEVE_AGENT_OPTIONS of ${address}`);
    const labels = { host: name, ...(keys.labels as object | undefined) };
    const listenCert = agent.REEVE_LISTEN_CERT;
    const hasOwnCertificate = listenCert && listenCert !== `/etc/reeve/${AGENT_CERTIFICATE}`;
    return {
      ...(hasOwnCertificate && { listenCert }),
      ...keys,
      labels,
      ...(keys.stopWorkers !== undefined && { keepWorkers: false }),
      ...withEnv(agent),
    };
  };
  const withAgent = { ...common, agent: separateUnits.includes('reeve-agent') && translateAgent() };
  if (!separateUnits.includes('reeve-history')) return { ...withAgent, history: false };
  const source = `REEVE_HISTORY_OPTIONS of ${address}`;
  const { certFile, keyFile, databaseFile, database, ...keys } = translateFlags(
    history.REEVE_HISTORY_OPTIONS,
    HISTORY_FLAGS,
    source,
  );
  if ([certFile, keyFile].some((file) => file !== undefined && file !== HOST_CERTIFICATE)) {
    throw refusal(`${source} has a certificate of its own`, `Use ${HOST_CERTIFICATE}, which all components share.`);
  }
  return {
    ...withAgent,
    database: (database as string | undefined) ?? (history.REEVE_HISTORY_DATABASE || undefined),
    history: { ...keys, ...(databaseFile !== undefined && { database: { file: databaseFile } }), ...withEnv(history) },
  };
}

function translateFlags(line: string | undefined, flags: readonly string[], source: string): Record<string, unknown> {
  const options = Object.fromEntries(flags.map((flag) => [flag, { type: 'string', multiple: true } as const]));
  const args = [...(line ?? '').matchAll(/"([^"]*)"|'([^']*)'|\S+/g)].map(([word, a, b]) => a ?? b ?? word);
  try {
    const entries = Object.entries(parseArgs({ args, options }).values).map(([flag, values = []]) => {
      const key = MAPS[flag] ?? flag.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
      const toPair = (pair: string) => pair.split(/=(.*)/s, 2);
      return [key, flag in MAPS ? Object.fromEntries(values.map(toPair)) : values.at(-1)];
    });
    return Object.fromEntries(entries);
  } catch (error) {
    const advice = 'Remove it there, and set the matching key in reeve.yaml afterwards.';
    throw refusal(`Cannot carry over ${source}: ${messageOf(error).split('. ')[0]}`, advice);
  }
}

function listOthers(env: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !TRANSLATED.test(name)));
}

function withEnv(all: Readonly<Record<string, string>>): { readonly env?: Record<string, string> } {
  const env = listOthers(all);
  return Object.keys(env).length === 0 ? {} : { env };
}
