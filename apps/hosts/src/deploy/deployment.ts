import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Writable } from 'node:stream';
import { bracketIpv6 } from '@reeve/base';
import { quote, refusal, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { parseEnvFile } from '@reeve/command/input/env-file';
import { clientTls } from '@reeve/command/input/tls-files';
import { Output } from '@reeve/command/output/output';
import { resolveSettings } from '@reeve/command/settings';
import { type EnsembleView, parseAddresses, queryEnsemble } from '@reeve/console/ensemble';
import { readAddedFiles, readClusterDirectory, writeClusterDirectory } from '../cluster-directory.ts';
import { type ClusterFiles, listHosts } from '../cluster-files.ts';
import { findHistoryKind, findHttpAddress, parseHostConfig, usesServe } from '../serve-files.ts';
import { chooseModels } from '../update-cluster.ts';
import type { Host, Permissions, WantedHost } from './host-plan.ts';
import { inspectionScript, parseHostState } from './host-state.ts';
import { type Script, Ssh } from './ssh.ts';

/** The options that all `reeve cluster` commands share. */
export interface DeploymentOptions extends Permissions {
  readonly directory: string;
  /** The version of this command, which the hosts get. */
  readonly version: string;
  readonly sshUser: string;
  /** How long a host may take to become healthy. */
  readonly wait: number;
  /** How long its fleet workers may take to finish their tasks; false leaves them running. */
  readonly drain: number | false;
  /** The place of the backups. The default is the destination in the hosts' configuration. */
  readonly from?: string | undefined;
  /** The backup to restore. The default is the newest. */
  readonly backup?: string | undefined;
  readonly allowIncomplete?: true | undefined;
}

/** A cluster's directory, with the means to reach its hosts and its coordinators. */
export class Deployment {
  readonly options: DeploymentOptions;
  readonly files: ClusterFiles;
  readonly ssh: Ssh;
  /** For calls to the cluster, with the directory's operator credentials. Their results are not printed. */
  readonly operator: Context;
  readonly #context: Context;
  /** For each new host, the host whose added files apply until its own directory is written. */
  #models: ReadonlyMap<string, string> = new Map();

  /** @throws CliError */
  static async open(context: Context, options: DeploymentOptions): Promise<Deployment> {
    const files = await readClusterDirectory(options.directory);
    if (usesServe(files)) return new Deployment(context, options, files);
    const advice = `Run "reeve cluster adopt ${options.directory}" first, which adds the files for reeve.service.`;
    throw refusal(`${options.directory} describes a cluster with separate units`, advice);
  }

  constructor(context: Context, options: DeploymentOptions, files: ClusterFiles) {
    this.#context = context;
    this.options = options;
    this.files = files;
    this.ssh = new Ssh(options.sshUser, context.stop);
    const env = Object.fromEntries(parseEnvFile(files.get('operator.env') ?? '', 'operator.env'));
    if (!env.REEVE_CONNECT) throw usageError(`${join(options.directory, 'operator.env')} has no REEVE_CONNECT`);
    // The directory may have moved since its path was written to the file.
    const settings = resolveSettings({ tlsCa: resolve(options.directory, 'ca.pem'), namespace: 'default' }, env);
    const stdout = new Writable({ write: (_chunk, _encoding, done) => done() });
    const { format, colors } = context.output;
    const output = new Output({ stdout, stderr: process.stderr, format, colors, columns: undefined });
    this.operator = { ...context, settings: { ...settings, isNamespaceNamed: false }, output };
  }

  /** The hosts, in the order of their ids. */
  get addresses(): readonly string[] {
    const idOf = (address: string) => Number(this.files.get(`${address}/myid`));
    return listHosts(this.files).toSorted((a, b) => idOf(a) - idOf(b));
  }

  withFiles(files: ClusterFiles): Deployment {
    const changed = new Deployment(this.#context, this.options, files);
    changed.#models = chooseModels(this.files, changed.addresses);
    return changed;
  }

  withOptions(changes: Partial<DeploymentOptions>): Deployment {
    return new Deployment(this.#context, { ...this.options, ...changes }, this.files);
  }

  /** Writes the files that differ from this deployment's to the directory. */
  async save(files: ClusterFiles): Promise<void> {
    await writeClusterDirectory(this.options.directory, files, this.files);
  }

  /** Prints one step. `event` is its name in JSON. */
  report(host: string, event: string, text: string): Promise<void> {
    return this.#context.output.show({ host, event, message: text }, () => `${host}: ${text}`);
  }

  run({ address }: Pick<WantedHost, 'address'>, script: Script): Promise<string> {
    return this.ssh.run(address, script);
  }

  /** Reads the named hosts, or all. One after the other, because ssh may ask about each host key. @throws CliError */
  async inspectAll(names: readonly string[] = []): Promise<readonly Host[]> {
    for (const name of names) this.requireHost(name);
    const hosts: Host[] = [];
    for (const address of this.addresses) {
      if (names.length === 0 || names.includes(address)) hosts.push(await this.inspect(address));
    }
    return hosts;
  }

  /** @param model the host whose settings apply, for a machine that the files do not list yet */
  async inspect(address: string, model = address): Promise<Host> {
    const wanted = { ...(await this.describe(model)), address };
    return { ...wanted, state: parseHostState(await this.run(wanted, inspectionScript(wanted))) };
  }

  /** @throws CliError `usage` */
  requireHost(name: string): void {
    if (this.addresses.includes(name)) return;
    throw usageError(
      `${quote(name)} is not a host in ${this.options.directory}`,
      `Hosts: ${this.addresses.join(', ')}.`,
    );
  }

  async describe(address: string): Promise<WantedHost> {
    const config = parseHostConfig(this.files, address);
    const text = (...path: string[]) => (config.hasIn(path) ? String(config.getIn(path)) : undefined);
    const zooCfg = this.files.get(`${address}/zoo.cfg`) ?? '';
    const property = (key: string) => new RegExp(`^[ \\t]*${key}[ \\t]*=[ \\t]*(.*\\S)`, 'm').exec(zooCfg)?.[1];
    const dataDir = property('dataDir');
    if (dataDir === undefined) throw usageError(`${address}/zoo.cfg has no dataDir`, 'Add dataDir=/var/lib/reeve.');
    const generated = [...this.files].flatMap(([path, content]) =>
      path.startsWith(`${address}/`) ? [[path.slice(address.length + 1), Buffer.from(content)] as const] : [],
    );
    const { directory } = this.options;
    const source = existsSync(join(directory, address)) ? address : (this.#models.get(address) ?? address);
    const user = text('user') ?? 'root';
    const agentDir = text('agent', 'dataDir') ?? `${dataDir}/agent`;
    return {
      address,
      id: Number(this.files.get(`${address}/myid`)),
      files: new Map([...generated, ...(await readAddedFiles(directory, source))]),
      user,
      dataDir,
      logDir: property('dataLogDir') ?? dataDir,
      history: findHistoryKind(this.files, address),
      historyDir: text('history', 'dataDir') ?? `${dataDir}/history`,
      healthUrl: `${text('http', 'plain') === 'true' ? 'http' : 'https'}://${findHttpAddress(this.files, address)}/healthz`,
      agent: config.get('agent')
        ? { name: text('agent', 'host'), user: text('agent', 'user') ?? user, directory: agentDir }
        : undefined,
      backups: text('backup', 'to'),
    };
  }

  /** Queries the coordinators of the hosts, by default of all. */
  queryEnsemble(addresses = this.addresses): Promise<EnsembleView> {
    const connect = addresses.map((address) => this.toClientAddress(address)).join();
    return queryEnsemble(connect, clientTls(this.operator.settings.tls).tls);
  }

  toClientAddress(address: string): string {
    return `${bracketIpv6(address)}:${parseAddresses(this.operator.settings.connect)[0]?.port}`;
  }
}
