import { messageOf, nearest } from '@reeve/base';
import { parseVersionComment } from '../peers/dynamic-config.ts';
import { type EnsembleSettings, ensembleSettings } from '../peers/ensemble-settings.ts';
import { type ConfigLine, type ReadText, readText, type ServerLine, serverLine } from '../peers/server-lines.ts';
import { identityWarning, PrefixedKeys, securityProblems, securitySettings } from '../security/security-keys.ts';
import { type CoordinatorConfig, coordinatorConfig } from './config.ts';
import { ConfigError, type ConfigProblem, type ConfigWarning, missingKey } from './config-error.ts';
import { ignoredKeys } from './ignored-keys.ts';
import type { KeySpec, KeyValues } from './key-spec.ts';
import { operatorConfig } from './operator-keys.ts';
import { findValueMistake, type PropertyLine, propertyLines } from './properties.ts';
import { redactKey } from './secret-keys.ts';
import { throttleConfig } from './throttle-keys.ts';
import { SEGMENT_KILOBYTES, type SupportedKey, supportedKeys } from './zoo-cfg-keys.ts';

export interface ZooCfg {
  readonly config: CoordinatorConfig;
  readonly warnings: readonly ConfigWarning[];
}

export interface ZooCfgOptions {
  /** Overrides `java.security.auth.login.config`. */
  readonly jaasFile?: string | undefined;
  /** Overrides `allowAnonymous`. */
  readonly allowAnonymous?: true | undefined;
  /** Reads `myid` and the dynamic configuration file. Default: the file system. */
  readonly read?: ReadText;
}

type Values = KeyValues<typeof supportedKeys>;

/**
 * Parses a ZooKeeper configuration file. Keys may have the `zookeeper.` prefix of their Java system properties.
 *
 * @param file the file's name, for error messages
 * @throws ConfigError that lists all problems
 */
export function parseZooCfg(text: string, file: string, options: ZooCfgOptions = {}): ZooCfg {
  const { jaasFile, allowAnonymous, read = readText } = options;
  const parser = new ZooCfgParser(text);
  parser.takeDynamic(read);
  // As in ZooKeeper, 0 disables the secure port, so no key store is required.
  if (parser.values.secureClientPort === 0) delete parser.values.secureClientPort;
  if (jaasFile !== undefined) parser.values['java.security.auth.login.config'] = jaasFile;
  if (allowAnonymous) parser.values.allowAnonymous = 'yes';
  const { problems, warnings, values } = parser;
  const settings = ensembleSettings(parser, read);
  if (problems.length === 0 && values.dataDir !== undefined) problems.push(...settings.problems);
  warnings.push(...settings.warnings);
  const isSecure = values.secureClientPort !== undefined;
  const address = clientAddress(values, settings);
  if (problems.length === 0 && values.dataDir === undefined) problems.push(missingKeyProblem('dataDir'));
  if (problems.length === 0 && address.port === undefined && !isSecure) problems.push(missingKeyProblem('clientPort'));
  if (problems.length === 0) problems.push(...securityProblems(values, parser.open));
  if (problems.length > 0) throw new ConfigError(file, problems);
  const config = buildConfig(parser, { address, ensemble: settings.ensemble }, text);
  checkSessionTimeoutRange(config, file);
  const message = identityWarning(config.identity, config.superDigest);
  if (message !== undefined) warnings.push({ key: 'enforce.auth.schemes', line: 0, message });
  return { config, warnings };
}

/** Where a coordinator stores its data, and the other files that its configuration names. */
export interface ZooCfgFiles {
  readonly dataDirectory: string;
  readonly logDirectory: string;
  readonly otherFiles: readonly string[];
  /** Whether the file describes a member of an ensemble, which needs a `myid` file to start. */
  readonly isMember: boolean;
}

/**
 * Parses only the locations in a configuration file. Unlike `parseZooCfg`, it reads no other file, so it works while
 * the data directory is empty.
 *
 * @throws ConfigError
 */
export function parseZooCfgFiles(text: string, file: string): ZooCfgFiles {
  const parser = new ZooCfgParser(text);
  const { problems, values, servers } = parser;
  const { dataDir, dataLogDir, dynamicConfigFile } = values;
  if (problems.length > 0) throw new ConfigError(file, problems);
  if (dataDir === undefined) throw new ConfigError(file, [missingKeyProblem('dataDir')]);
  const named = [file, dynamicConfigFile, values['reeve.ensembleSecretFile'], operatorConfig(values, text).auditFile];
  return {
    dataDirectory: dataDir,
    logDirectory: dataLogDir ?? dataDir,
    otherFiles: named.filter((path) => path !== undefined),
    isMember: servers.length > 1 || dynamicConfigFile !== undefined,
  };
}

/** Keeps the last line of each key. Duplicate member lines are kept, so that they are reported as errors. */
function lastOfEach(lines: readonly PropertyLine[], warnings: ConfigWarning[]): readonly PropertyLine[] {
  const last = new Map(lines.map((line) => [line.key, line]));
  return lines.filter((line) => {
    const effective = last.get(line.key) ?? line;
    if (effective === line || MEMBER_KEY.test(line.key)) return true;
    if (effective.value === line.value) return false;
    const key = redactKey(line.key);
    warnings.push({ key, line: line.line, message: `${key} is overridden by line ${effective.line}` });
    return false;
  });
}

const MEMBER_KEY = /^(server|group|weight)\.\d+$/;

function missingKeyProblem(key: 'dataDir' | 'clientPort'): ConfigProblem {
  return missingKey(key, supportedKeys[key].allowed);
}

function checkSessionTimeoutRange(
  { sessionTimeoutMsMin: min, sessionTimeoutMsMax: max }: CoordinatorConfig,
  file: string,
): void {
  if (min <= max) return;
  const allowed = `must be at least minSessionTimeout, which is ${min} (the defaults are 2 and 20 times tickTime)`;
  throw new ConfigError(file, [{ key: 'maxSessionTimeout', value: String(max), line: 0, allowed }]);
}

class ZooCfgParser {
  readonly values: Values = {};
  readonly problems: ConfigProblem[] = [];
  readonly warnings: ConfigWarning[] = [];
  readonly open = new PrefixedKeys();
  readonly servers: ServerLine[] = [];
  readonly weights: ConfigLine[] = [];
  /** The version of the membership: the zxid of the last reconfiguration. */
  version = 0;

  constructor(text: string) {
    for (const line of lastOfEach(propertyLines(text), this.warnings)) this.#take(line);
  }

  #take(line: PropertyLine): void {
    const { key, fault } = line;
    if (fault !== undefined) this.#addProblem(line, fault);
    else if (Object.hasOwn(supportedKeys, key)) this.#supported(key as SupportedKey, line);
    else if (/^server\.\d+$/.test(key)) this.#server(line);
    else if (/^(group|weight)\.\d+$/.test(key)) this.weights.push(line);
    else if (Object.hasOwn(ignoredKeys, key)) this.#ignored(line);
    else this.#open(line);
  }

  /** Reads the members from `dynamicConfigFile`. */
  takeDynamic(read: ReadText): void {
    const { dynamicConfigFile: file } = this.values;
    if (file === undefined) return;
    try {
      const text = read(file);
      this.version = parseVersionComment(text);
      for (const line of propertyLines(text)) this.#dynamic({ ...line, file });
    } catch (error) {
      this.problems.push({ key: 'dynamicConfigFile', value: file, line: 0, allowed: messageOf(error) });
    }
  }

  #dynamic(line: ConfigLine): void {
    const version = /^[0-9a-f]{1,14}$/i.test(line.value) ? Number.parseInt(line.value, 16) : undefined;
    if (MEMBER_KEY.test(line.key)) this.#take(line);
    else if (line.key === 'version' && version !== undefined) this.version = version;
    else if (line.key === 'version') this.problems.push({ ...line, allowed: 'must be a hexadecimal number' });
    else this.problems.push({ ...line, allowed: 'not allowed in the dynamic configuration file; move it to zoo.cfg' });
  }

  #supported<K extends SupportedKey>(key: K, line: ConfigLine): void {
    const { read, allowed, remark }: KeySpec<unknown> = supportedKeys[key];
    const value = read(line.value);
    if (value === undefined) return this.#addProblem(line, allowed);
    Object.assign(this.values, { [key]: value });
    const messages = [remark?.(value), findValueMistake(line)].filter((message) => message !== undefined);
    this.warnings.push(...messages.map((message) => ({ key, line: line.line, message })));
  }

  #ignored(line: ConfigLine): void {
    const row = ignoredKeys[line.key];
    if (row !== undefined && row.read(line.value) === undefined) this.#addProblem(line, row.allowed);
  }

  #server(line: ConfigLine): void {
    const server = serverLine(line);
    if ('allowed' in server) this.#addProblem(line, server.allowed);
    else this.servers.push(server);
  }

  #open(line: ConfigLine): void {
    const taken = this.open.take(line.key, line.value);
    if (taken === 'none_of_these') this.#unknown(line);
    else if (taken !== 'taken') this.#addProblem(line, taken.allowed);
  }

  #addProblem(line: ConfigLine, allowed: string): void {
    const mistake = findValueMistake(line);
    this.problems.push({ ...line, allowed: mistake === undefined ? allowed : `${allowed}; ${mistake}` });
  }

  #unknown({ key: written, line }: ConfigLine): void {
    const key = redactKey(written);
    const similar = nearest(key, Object.keys({ ...supportedKeys, ...ignoredKeys }));
    const hint = similar === undefined ? '' : `; did you mean ${similar}?`;
    this.warnings.push({ key, line, message: `unknown key ${key}, ignored${hint}` });
  }
}

interface ClientAddress {
  readonly host: string | undefined;
  readonly port: number | undefined;
}

/** `clientPort` and `clientPortAddress` override this member's `server.N` line. */
function clientAddress(values: Values, { client }: EnsembleSettings): ClientAddress {
  // In ZooKeeper, port 0 disables the port. Here it means any free port, unless another client port is configured.
  const isOpen = values.clientPort !== 0 || (client === undefined && values.secureClientPort === undefined);
  const port = isOpen ? values.clientPort : undefined;
  return { host: values.clientPortAddress ?? client?.host, port: port ?? client?.port };
}

interface Topology {
  readonly address: ClientAddress;
  readonly ensemble: CoordinatorConfig['ensemble'];
}

function buildConfig({ values, open }: ZooCfgParser, { address, ensemble }: Topology, text: string): CoordinatorConfig {
  return coordinatorConfig({
    ...securitySettings(values, open),
    ...operatorConfig(values, text),
    ...throttleConfig(values),
    dataDirectory: values.dataDir as string,
    logDirectory: values.dataLogDir,
    host: address.host ?? '*',
    port: address.port ?? 'none',
    ensemble,
    tickMs: values.tickTime,
    sessionTimeoutMsMin: notNegative(values.minSessionTimeout),
    sessionTimeoutMsMax: notNegative(values.maxSessionTimeout),
    connectionsPerAddressMax: values.maxClientCnxns,
    connectionsMax: values.maxCnxns,
    frameBytesMax: values['jute.maxbuffer'],
    snapshotEntries: values.snapCount,
    memoryLimitBytes: fromMebibytes(values.memoryLimitInMb),
    diskReserveBytes: fromMebibytes(values.diskReserveInMb),
    segmentBytesMax: segmentBytes(values),
    fourLetterWords: wordSet(values['4lw.commands.whitelist']),
    sync: pick(values.forceSync, { yes: 'always', no: 'never' }),
    extendedTypes: pick(values.extendedTypesEnabled, { yes: 'enabled', no: 'disabled' }),
    superDigest: values['DigestAuthenticationProvider.superDigest'],
    digestAlgorithm: values['DigestAuthenticationProvider.digestAlg'],
    quotas: pick(values.enforceQuota, { yes: 'enforced', no: 'counted' }),
    accessLists: pick(values.skipACL, { yes: 'skipped', no: 'checked' }),
    requireAclAt: values['reeve.requireAclAt'],
    reconfiguration: pick(values.reconfigEnabled, { yes: 'unimplemented', no: 'reconfig_disabled' }),
    reapIntervalMs: values['znode.container.checkIntervalMs'],
    containerNeverUsedMs: values['znode.container.maxNeverUsedIntervalMs'],
  });
}

/** The log segment size. `txnLogSizeLimitInKb` is clamped, because tiny segments are slow. */
function segmentBytes({ txnLogSizeLimitInKb: limit = -1, preAllocSize }: Values): number | undefined {
  const kilobytes = limit > 0 ? Math.min(Math.max(limit, SEGMENT_KILOBYTES.min), SEGMENT_KILOBYTES.max) : preAllocSize;
  return kilobytes === undefined ? undefined : kilobytes * 1024;
}

function fromMebibytes(value: number | undefined): number | undefined {
  return value === undefined ? undefined : value * 1024 * 1024;
}

/** A negative value selects the default. */
function notNegative(value: number | undefined): number | undefined {
  return value === undefined || value < 0 ? undefined : value;
}

function wordSet(words: readonly string[] | undefined): CoordinatorConfig['fourLetterWords'] | undefined {
  if (words === undefined) return undefined;
  return words.includes('*') ? 'all' : new Set(words);
}

function pick<T>(answer: 'yes' | 'no' | undefined, meanings: { readonly yes: T; readonly no: T }): T | undefined {
  return answer === undefined ? undefined : meanings[answer];
}
