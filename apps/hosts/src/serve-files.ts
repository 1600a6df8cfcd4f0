import { bracketIpv6 } from '@reeve/base';
import { refusal, usageError } from '@reeve/command/cli-error';
import { type Document, isMap, parseDocument } from 'yaml';
import {
  AGENT_CERTIFICATE,
  type ClusterFiles,
  createPassword,
  DEFAULT_ROLES,
  findLogin,
  listHosts,
  PROMETHEUS_DIR,
  settingLines,
} from './cluster-files.ts';

export const SERVE_CONFIG = 'reeve.yaml';
export const SERVE_UNIT = 'reeve.service';
const DATABASE_FILE = 'database.url';
export const RULES_FILE = `${PROMETHEUS_DIR}/reeve.rules.yaml`;
export const METRICS_TOKEN_FILE = `${PROMETHEUS_DIR}/metrics.token`;
const HTTP_PORT = 7338;
/** Where the unit `reeve-history` keeps SQLite. */
export const HISTORY_DIR = '/var/lib/reeve-history/.reeve/history';
export const LOCAL_BACKUPS = '/var/backups/reeve';

const AGENT_PORT = 7339;
const TARGETS_FILE = `${PROMETHEUS_DIR}/reeve.targets.json`;

/** The files of the package that a cluster's directory gets a copy of. */
export interface ShippedFiles {
  readonly unit: string;
  readonly rules: string;
}

type Settings = Readonly<Record<string, unknown>>;

/** What differs between the hosts. */
export interface HostSettings {
  /** Keys of the `history` section, or false for a host without history. */
  readonly history: Settings | false;
  /** The PostgreSQL URL. */
  readonly database?: string | undefined;
  readonly agent: Settings | false;
  /** Further top-level keys. */
  readonly general?: Settings;
  /** Variables for the unit. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface ServeChoices {
  readonly shipped: ShippedFiles;
  readonly backups: string | undefined;
  /** Variables for the unit of every host, such as the keys of S3. */
  readonly secrets: Readonly<Record<string, string>>;
  readonly settingsOf: (host: string) => HostSettings;
}

/** Adds what `reeve serve` and Prometheus need to the files of a cluster. */
export function addServeFiles(before: ClusterFiles, choices: ServeChoices): ClusterFiles {
  const token = `${createPassword()}\n`;
  const files = new Map([
    ...before,
    [`${PROMETHEUS_DIR}/prometheus.yml`, PROMETHEUS_CONFIG],
    [RULES_FILE, choices.shipped.rules],
    [`${PROMETHEUS_DIR}/ca.pem`, before.get('ca.pem') ?? ''],
    [METRICS_TOKEN_FILE, token],
  ]);
  for (const host of listHosts(before)) {
    const settings = choices.settingsOf(host);
    const general = {
      id: Number(before.get(`${host}/myid`)),
      host,
      connect: findConnect(before, host),
      ...settings.general,
    };
    const own: Readonly<Record<string, string>> = {
      [SERVE_CONFIG]: formatConfig({ ...settings, general, backups: choices.backups }),
      [SERVE_UNIT]: choices.shipped.unit,
      'serve.env': `# Environment of reeve.service. Only history and backups get the AWS_* variables.\n${settingLines({ ...settings.env, ...choices.secrets })}`,
      'master.auth': `${findLogin(before, `${host}/master.env`)}\n`,
      'worker.auth': `${findLogin(before, `${host}/agent.env`)}\n`,
      'operator.auth': `${findLogin(before, 'operator.env')}\n`,
      'metrics.token': token,
      ...(settings.database !== undefined && { [DATABASE_FILE]: `${settings.database}\n` }),
    };
    for (const [name, text] of Object.entries(own)) files.set(`${host}/${name}`, text);
  }
  return files.set(TARGETS_FILE, formatTargets(files));
}

/** Returns the settings of a new cluster: history runs on the first host, and with PostgreSQL on the second too. */
export function placeHistory(
  hosts: readonly string[],
  { database, blobs }: { readonly database?: string | undefined; readonly blobs?: string | undefined },
): ServeChoices['settingsOf'] {
  const chosen = hosts.slice(0, database === undefined ? 1 : 2);
  const history = {
    ...(blobs !== undefined && { blobs }),
    ...(chosen.length > 1 && { expectProcesses: chosen.length }),
  };
  const common = { agent: {}, general: { roles: DEFAULT_ROLES } };
  return (host) => (chosen.includes(host) ? { ...common, history, database } : { ...common, history: false });
}

export function usesServe(files: ClusterFiles): boolean {
  return listHosts(files).some((host) => files.has(`${host}/${SERVE_CONFIG}`));
}

/**
 * Brings the files of `reeve serve` in line with changed hosts. Comments and other keys are kept.
 *
 * @param models for each new host, the host whose files it got
 * @throws CliError `refused` if the only copy of history would leave the cluster
 */
export function updateServeFiles(
  after: ClusterFiles,
  { before, models }: { readonly before: ClusterFiles; readonly models: ReadonlyMap<string, string> },
): ClusterFiles {
  const files = new Map(after);
  const hosts = listHosts(after);
  const succeeded = new Set<string>();
  for (const [host, model] of models) {
    const isSuccessor = !hosts.includes(model) && !succeeded.has(model);
    if (isSuccessor) succeeded.add(model);
    else files.delete(`${host}/${DATABASE_FILE}`);
    editConfig(files, host, (config) => {
      if (config.has('id')) config.set('id', Number(after.get(`${host}/myid`)));
      if (config.get('host') === model) config.set('host', host);
      if (config.getIn(['history', 'host']) === model) config.setIn(['history', 'host'], host);
      // Drop the copied host name and label. They name the old machine, and default to the new one's host name.
      for (const path of [['host'], ['labels', 'host']]) {
        if (config.hasIn(['agent', ...path])) config.deleteIn(['agent', ...path]);
      }
      if (!isSuccessor) config.set('history', false);
    });
  }
  const gone = listHosts(before).filter((host) => !hosts.includes(host) && !succeeded.has(host));
  for (const host of gone) handOverHistory(files, { before, host });
  const hasOtherHosts = hosts.length !== listHosts(before).length || models.size > 0;
  if (!hasOtherHosts) return files;
  for (const host of hosts) editConfig(files, host, (config) => config.set('connect', findConnect(files, host)));
  return files.set(TARGETS_FILE, formatTargets(files));
}

/** Gives a host's agent the generated certificate, unless the operator has chosen another. */
export function useAgentCertificate(files: Map<string, string>, host: string): void {
  const config = parseHostConfig(files, host);
  if (isMap(config.get('agent')) && !config.hasIn(['agent', 'listenCert']))
    editConfig(files, host, (edited) => edited.setIn(['agent', 'listenCert'], AGENT_CERTIFICATE));
}

/** Parses the configuration of a host. Its secrets are not read, because they may exist only there. @throws CliError `usage` */
export function parseHostConfig(files: ClusterFiles, host: string): Document {
  const path = `${host}/${SERVE_CONFIG}`;
  const config = parseDocument(files.get(path) ?? '');
  const [error] = config.errors;
  if (error !== undefined) throw usageError(`${path} is not valid YAML: ${error.message.split(':\n')[0]}`);
  if (isMap(config.contents)) return config;
  throw usageError(
    `${path} is missing or empty`,
    'Restore it, or copy the file of another host and change its "host".',
  );
}

/** Returns the database of the host's history process, if it has one. */
export function findHistoryKind(files: ClusterFiles, host: string): 'sqlite' | 'postgres' | undefined {
  const config = parseHostConfig(files, host);
  if (config.get('history') === false) return undefined;
  const hasVariable = /^REEVE_HISTORY_DATABASE=./m.test(files.get(`${host}/serve.env`) ?? '');
  return hasVariable || config.hasIn(['history', 'database']) ? 'postgres' : 'sqlite';
}

export function findHttpAddress(files: ClusterFiles, host: string): string {
  return `${bracketIpv6(host)}:${parseHostConfig(files, host).getIn(['http', 'port']) ?? HTTP_PORT}`;
}

/** Moves the history process of a removed host to one that has none. */
function handOverHistory(files: Map<string, string>, { before, host }: { before: ClusterFiles; host: string }): void {
  const kind = findHistoryKind(before, host);
  if (kind === 'sqlite') {
    const advice = 'Replace it with "reeve cluster replace", which moves the database, or remove another host.';
    throw refusal(`${host} has the history database and the large values`, advice);
  }
  const heir = listHosts(files).find((other) => findHistoryKind(files, other) === undefined);
  if (kind === undefined || heir === undefined) return;
  editConfig(files, heir, (config) => {
    config.set('history', parseHostConfig(before, host).get('history', true));
    if (config.getIn(['history', 'host']) === host) config.setIn(['history', 'host'], heir);
  });
  const database = before.get(`${host}/${DATABASE_FILE}`);
  if (database !== undefined) files.set(`${heir}/${DATABASE_FILE}`, database);
}

function editConfig(files: Map<string, string>, host: string, edit: (config: Document) => void): void {
  const config = parseHostConfig(files, host);
  edit(config);
  files.set(`${host}/${SERVE_CONFIG}`, config.toString({ lineWidth: 0 }));
}

function findConnect(files: ClusterFiles, host: string): string {
  const [, connect] = /^REEVE_CONNECT=["']?([^\s"']+)/m.exec(files.get(`${host}/reeve.env`) ?? '') ?? [];
  if (connect === undefined) throw usageError(`${host}/reeve.env has no REEVE_CONNECT`, 'Copy it from operator.env.');
  return connect;
}

function formatConfig(settings: HostSettings & { readonly backups: string | undefined }): string {
  const config = parseDocument(CONFIG);
  const store = settings.database === undefined ? { dataDir: HISTORY_DIR } : { database: { file: DATABASE_FILE } };
  const sections = { history: settings.history && { ...store, ...settings.history }, agent: settings.agent };
  for (const [key, value] of Object.entries(settings.general ?? {})) {
    config.set(key, value);
  }
  for (const [name, section] of Object.entries(sections)) {
    if (section === false && name === 'agent') config.delete(name);
    else if (section === false) config.set(name, config.createNode(false));
    else for (const [key, value] of Object.entries(section)) config.setIn([name, key], value);
  }
  if (settings.backups !== undefined) config.setIn(['backup', 'to'], settings.backups);
  return config.toString({ lineWidth: 0 });
}

function formatTargets(files: ClusterFiles): string {
  return `${JSON.stringify([{ targets: listHosts(files).map((host) => findHttpAddress(files, host)) }], null, 2)}\n`;
}

const CONFIG = `# Settings of "reeve serve"; see docs/reference/serve-file.md. Edit them in the directory that "reeve init" wrote,
# and install them with "reeve cluster apply".
id: ID
host: HOST
connect: HOSTS
dataDir: /var/lib/reeve
user: reeve
tls: { cert: tls.pem, ca: ca.pem }
metrics:
  token: { file: metrics.token }
coordinator:
  config: zoo.cfg
master:
  auth: { file: master.auth }
history:
  auth: { file: master.auth }
console:
  auth: { file: operator.auth }
  sharedKey: true
backup:
  auth: { file: operator.auth }
  to: ${LOCAL_BACKUPS}
  every: 1h
  keep: 48
agent:
  auth: { file: worker.auth }
  # Tasks run as this user too. It cannot read the secrets or the data of the servers.
  user: reeve-agent
  dataDir: /var/lib/reeve-agent
  port: ${AGENT_PORT}
  listenCert: ${AGENT_CERTIFICATE}
  keepWorkers: true
`;

const PROMETHEUS_CONFIG = `# Paths are relative to this file. For an existing Prometheus, copy the other files, the job and the rule file's entry.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [reeve.rules.yaml]
alerting:
  alertmanagers:
    - static_configs: [{ targets: ['localhost:9093'] }]
scrape_configs:
  # One target has the metrics of all components and fleet workers of a host.
  - job_name: reeve
    scheme: https
    tls_config: { ca_file: ca.pem }
    authorization: { credentials_file: metrics.token }
    file_sd_configs: [{ files: [reeve.targets.json] }]
`;
