import { readFileSync } from 'node:fs';
import { mergeMetrics } from '@reeve/base';
import { parseIdentities } from '@reeve/command/input/identities';
import { endDeadSession } from '@reeve/command/processes/end-dead-session';
import { makeDirectory } from '@reeve/command/processes/make-data-directory';
import type { Gateway } from '@reeve/console';
import { formatOwnerFile, parseOwnerFile } from '@reeve/wire/owner-login';
import type { RunnerUser } from '@reeve/worker';
import { Component } from './component.ts';
import type { LoadedConfig } from './config/load-config.ts';
import type { ServeConfig } from './config/schema.ts';
import { findClientTls, findConnect, formatAddress, locateCoordinator } from './endpoints.ts';
import { buildEnvironment, hasOwnUser } from './environment.ts';
import { CHECKS, type Check, type ComponentHealth, formatComponentMetrics, type ServiceHealth } from './health.ts';
import { type ComponentPlan, planClients, planCoordinator, STAGES } from './plan-components.ts';
import type { ServiceLog } from './service-log.ts';
import type { StateDirectory } from './state-directory.ts';

export interface SupervisorOptions extends LoadedConfig {
  /** The users that the configuration names. */
  readonly users: ReadonlyMap<string | undefined, RunnerUser>;
  readonly state: StateDirectory;
  readonly log: ServiceLog;
  /** Aborted on shutdown. */
  readonly stop: AbortSignal;
}

/** Starts, restarts and stops the components of `reeve serve`. */
export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #components = new Map<string, Component>();
  /** The components that have not been started yet. */
  readonly #pending = new Set(['setup']);
  /** Gets the port that the coordinator has picked, which it must keep when it restarts. */
  #config: ServeConfig;
  #connect: string | undefined;
  #ownerAuth: string | undefined;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#config = options.config;
    this.#connect = findConnect(options.config);
  }

  /** Valid once `start` has resolved. */
  get connect(): string | undefined {
    return this.#connect;
  }

  /** The loopback port of the console, while it is ready. */
  get consolePort(): number | undefined {
    return this.#components.get('console')?.facts?.port as number | undefined;
  }

  /** The single-use sign-in link of the console, while it is ready. */
  get consoleLink(): string | undefined {
    return this.#components.get('console')?.facts?.console as string | undefined;
  }

  /**
   * Resolves when all components are ready. Only the coordinator's failure to start is fatal: the others are
   * restarted, because the cluster may need this member for its quorum.
   */
  async start(gateway: Gateway): Promise<void> {
    const clients = planClients(this.#config, gateway);
    for (const { name } of clients) this.#pending.add(name);
    const coordinator = this.#config.coordinator === false ? Promise.resolve() : this.#startCoordinator();
    if (this.#connect === undefined || clients.some((plan) => hasOwnUser(plan, this.#config))) await coordinator;
    const creation = coordinator.then(() => this.#createCluster());
    const setup = creation.then(() => this.#setUp());
    // If the coordinator or the setup fails, the clients never get their turn, and wait until they are stopped.
    const toTurn = (step: Promise<void>) => step.catch(() => new Promise(() => {}));
    const spawnClient = async (plan: ComponentPlan) => {
      const component = this.#spawn(() => plan, toTurn(plan.namespace === undefined ? creation : setup));
      component.process.supervise();
      await component.started;
    };
    await Promise.all([setup, ...clients.map(spawnClient)]);
  }

  async stop(): Promise<void> {
    const components = [...this.#components.values()];
    for (const stage of STAGES) {
      await Promise.all(components.filter(({ plan }) => plan.stage === stage).map((component) => component.stop()));
    }
  }

  /** Kills all components except the agent, which stops its workers once this process is gone. */
  kill(): void {
    for (const [name, { process }] of this.#components) if (name !== 'agent') process.kill();
  }

  async checkHealth(check: Check): Promise<ServiceHealth> {
    const waiting: ComponentHealth = { status: 'starting', restarts: 0 };
    const names = [...this.#components.keys(), ...this.#pending].filter(CHECKS[check]);
    const entries = await Promise.all(
      names.map(async (name) => [name, (await this.#components.get(name)?.checkHealth()) ?? waiting] as const),
    );
    const components = Object.fromEntries(entries);
    if (this.#options.stop.aborted && check !== 'live') return { status: 'stopping', components };
    return { status: entries.every(([, { status }]) => status === 'ok') ? 'ok' : 'unavailable', components };
  }

  /** Components share names such as `process_cpu_seconds_total`, so each series gets a label with its origin. */
  async readMetrics(): Promise<string> {
    const reading = [...this.#components].map(async ([name, component]) => ({
      labels: { reeve_component: name },
      text: await component.readMetrics(),
    }));
    const [health, sources] = await Promise.all([this.checkHealth('all'), Promise.all(reading)]);
    return formatComponentMetrics(health) + mergeMetrics(sources);
  }

  async #startCoordinator(): Promise<void> {
    const facts = await this.#spawn(() => planCoordinator(this.#config)).process.ready();
    const password = facts.credentialFile && parseOwnerFile(readFileSync(String(facts.credentialFile), 'latin1'));
    if (typeof password === 'string') this.#ownerAuth = formatOwnerFile(password).trim();
    if (this.#connect !== undefined) return;
    const port = Number((this.#config.tls && facts.securePort) ?? facts.port);
    const host = this.#config.host ?? String(facts.host ?? locateCoordinator(this.#config).host);
    this.#config = { ...this.#config, coordinator: { ...this.#config.coordinator, port } };
    this.#connect = formatAddress({ host, port });
  }

  async #createCluster(): Promise<void> {
    const { roles } = this.#config;
    if (roles === undefined) return;
    const { createCluster } = await import('./set-up-cluster.ts');
    await createCluster(roles, this.#toSetupOptions());
  }

  async #setUp(): Promise<void> {
    const { roles, namespaces } = this.#config;
    if (roles !== undefined || namespaces !== undefined) {
      const { setUpCluster } = await import('./set-up-cluster.ts');
      await setUpCluster({ roles, namespaces }, this.#toSetupOptions());
    }
    this.#pending.delete('setup');
  }

  #toSetupOptions() {
    const { console: web, auth, root } = this.#config;
    const { log, stop } = this.#options;
    const access = this.#toAccess((web || undefined)?.auth ?? auth);
    return { ...access, root: root as string, logger: log.logger, signal: stop };
  }

  #spawn(getPlan: () => ComponentPlan, turn?: Promise<unknown>): Component {
    const { users, log, stop } = this.#options;
    stop.throwIfAborted();
    const plan = getPlan();
    const { name } = plan;
    const user = users.get(plan.user ?? this.#config.user);
    for (const directory of plan.directories ?? []) makeDirectory(directory, user);
    const component = new Component({
      plan,
      child: () => ({
        ...{ name, args: plan.args, user, turn, stop },
        env: buildEnvironment(getPlan(), {
          ...this.#options,
          connect: this.#connect,
          ownerAuth: this.#ownerAuth,
          user,
          inherited: process.env,
        }),
        log: (stream) => log.relay(name, stream),
      }),
      onSpawn: () => this.#recordChildren(),
      onDead: (resources) => void endDeadSession(resources, this.#toAccess(plan.auth ?? this.#config.auth)),
      logger: log.logger,
    });
    this.#components.set(name, component);
    this.#pending.delete(name);
    this.#recordChildren();
    return component;
  }

  #toAccess(auth = '') {
    return { connect: this.#connect as string, auth: parseIdentities(auth, 'auth'), tls: findClientTls(this.#config) };
  }

  #recordChildren(): void {
    this.#options.state.recordChildren([...this.#components.values()].flatMap(({ process }) => process.pid ?? []));
  }
}
