import { join } from 'node:path';
import { openAt } from '@reeve/access';
import { type Backoff, codeOf, ignoreCodes, type Logger, messageOf } from '@reeve/base';
import { retry, withTimeout } from '@reeve/base/async';
import { setInterval, sleep } from '@reeve/base/timers';
import { type Client, type Coordination, connect, isFinal, type SessionKey } from '@reeve/client';
import { type SessionSubscriber, Sessions } from '@reeve/discovery';
import {
  type AgentRecord,
  decodeRecord,
  encodeRecord,
  FleetPaths,
  type FleetSpec,
  type HostPlan,
  tryDecodeRecord,
} from '@reeve/fleets';
import { NodeMirror, PersistentEphemeral } from '@reeve/recipes';
import { readZnodes, recordWorkerStop, TaskStoreError } from '@reeve/task-store';
import { FleetStore } from '@reeve/task-store/fleets';
import { Layout } from '@reeve/tasks';
import { type AgentOptions, type AgentSettings, completeOptions } from './agent-options.ts';
import { AgentServer } from './agent-server.ts';
import { claimDirectory, recordSession } from './agent-state-file.ts';
import { expireSession } from './expire-session.ts';
import { localAddress } from './local-address.ts';
import { ReleaseChecks } from './release-checks.ts';
import { ReleaseStore } from './release-store.ts';
import { Supervisor } from './supervisor.ts';
import { newToken } from './token-server.ts';
import { scrapeWorkers } from './worker-metrics.ts';
import type { WorkerStatus } from './worker-status.ts';

/** Polling interval for workers. Adopted workers are not child processes, so there is no exit event for them. */
const POLL_MS = 250;
/** On shutdown, the maximum wait for expiring the sessions of killed workers. */
const CLEANUP_MS_MAX = 3_000;
const RECORD_MS_MAX = 2_000;
/** Never a valid host name. */
const INVALID_HOST = ' ';
const registerBackoff: Backoff = { baseMs: 500, factor: 2, ceilingMs: 30_000, jitter: 0.5 };

export interface RunningAgent {
  readonly host: string;
  /** The address that serves releases and logs. */
  readonly address: string;
  /** Aborted if the coordinators reject the agent's credentials. The caller must then call `stop`. */
  readonly failed: AbortSignal;
  /** The reason why the agent is unhealthy, if it is. */
  findProblem(): string | undefined;
  /** Returns the metrics of its workers, in the Prometheus text format. Requires `workerMetrics`. */
  metrics(): Promise<string>;
  /** Stops the agent. With `stopWorkersMs`, first waits for the workers to exit. */
  stop(): Promise<void>;
}

/**
 * Starts an agent, which runs exactly the fleet workers that the primary plans for this host.
 *
 * @throws AgentError for invalid options, ClientError if no coordinator is reachable, or TaskStoreError
 * `not_initialised` until the first master has run
 */
export async function runAgent(options: AgentOptions): Promise<RunningAgent> {
  const agent = new Agent(completeOptions(options));
  await agent.start();
  return agent;
}

class Agent implements RunningAgent, SessionSubscriber {
  readonly path: string;
  readonly #settings: AgentSettings;
  readonly #logger: Logger;
  readonly #paths: FleetPaths;
  readonly #releases: ReleaseStore;
  readonly #supervisor: Supervisor;
  readonly #checks: ReleaseChecks;
  readonly #startedAt = Date.now();
  /** The session of a previous agent. */
  readonly #staleSession: SessionKey | undefined;
  #server: AgentServer | undefined;
  #address = '';
  #store: FleetStore | undefined;
  #sessions: Sessions | undefined;
  #presence: PersistentEphemeral | undefined;
  /** Sessions of dead workers that are being expired. */
  readonly #pendingCleanups = new Set<Promise<void>>();
  #pollTimer: NodeJS.Timeout | undefined;
  #publishedRecord = '';
  readonly #stopping = new AbortController();
  readonly #failure = new AbortController();

  constructor(settings: AgentSettings) {
    const { root, host, directory, command, env, logger } = settings;
    this.#settings = settings;
    this.#logger = logger;
    this.#paths = new FleetPaths(root);
    this.path = this.#paths.path('agents', host);
    this.#staleSession = claimDirectory(directory);
    this.#releases = new ReleaseStore(join(directory, 'releases'));
    const launch = {
      command,
      // `root` already includes the namespace.
      env: { ...env, REEVE_CONNECT: settings.connect, REEVE_ROOT: root, REEVE_NAMESPACE: undefined },
      releaseDirectory: (spec: FleetSpec) => this.#releaseDirectory(spec),
    };
    this.#checks = new ReleaseChecks(launch);
    this.#supervisor = new Supervisor({
      ...launch,
      directory: join(directory, 'workers'),
      host,
      labels: settings.labels,
      devices: settings.devices,
      workerMetrics: settings.workerMetrics,
      onDead: (status, cause) => this.#cleanUpAfter(status, cause),
      logger,
    });
  }

  get host(): string {
    return this.#settings.host;
  }

  get address(): string {
    return this.#address;
  }

  get failed(): AbortSignal {
    return this.#failure.signal;
  }

  findProblem(): string | undefined {
    return this.#presence?.state === 'present' ? undefined : 'not connected to a coordinator';
  }

  metrics(): Promise<string> {
    return scrapeWorkers(this.#supervisor.listMetricsTargets());
  }

  /** A failed start leaves the workers running, so that the next attempt adopts them. */
  async start(): Promise<void> {
    try {
      await this.#connectAndServe();
    } catch (error) {
      await this.#sessions?.close();
      throw error;
    }
  }

  async #connectAndServe(): Promise<void> {
    const { connect: servers, sessionTimeoutMs, listenPort } = this.#settings;
    const options = { ...this.#access, sessionTimeoutMs, logger: this.#logger };
    const open = () => openAt(this.#settings.root, (aclOf) => connect({ ...options, aclOf }));
    this.#sessions = await Sessions.open(async () => this.#recordSession(await open()));
    await this.#requireRole(this.#sessions);
    // Otherwise this host could not register until the old session times out.
    if (this.#staleSession !== undefined)
      await expireSession({ session: this.#staleSession }, this.#access).catch(() => undefined);
    // Before the first master, the start fails, so that the caller waits within its start timeout.
    await this.#ensureToken(new FleetStore(this.#sessions.client, this.#settings.root));
    const host = this.#settings.listenHost ?? (await localAddress(servers));
    this.#server = new AgentServer({
      host,
      port: listenPort,
      tls: this.#settings.tls,
      listenCertificate: this.#settings.listenCertificate,
      token: (options) => this.#store?.token(options),
      problem: () => this.findProblem(),
      releases: this.#releases,
      logPath: (worker) => this.#supervisor.logPath(worker),
      logger: this.#logger,
    });
    await this.#server.start();
    this.#address = this.#server.address;
    this.#sessions.subscribe(this);
    this.#pollTimer = setInterval(() => this.#poll(), POLL_MS);
  }

  /**
   * Fails fast without the worker role, instead of retrying registration forever. A no-op delete needs the same
   * permission.
   */
  async #requireRole(sessions: Sessions): Promise<void> {
    try {
      await sessions.client.delete(this.#paths.path('agents', INVALID_HOST));
    } catch (error) {
      if (codeOf(error) === 'no_auth') throw error;
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#checks.stop();
    const { stopWorkersMs } = this.#settings;
    if (stopWorkersMs !== undefined) await this.#stopWorkers(stopWorkersMs);
    clearInterval(this.#pollTimer);
    await this.#server?.stop();
    await this.#sessions?.close();
  }

  async #stopWorkers(withinMs: number): Promise<void> {
    const { finishOnceMs: onceWithinMs } = this.#settings;
    // Deregister first, so that replacements start on other hosts.
    await this.#presence?.stop().catch(() => undefined);
    this.#supervisor.stopAll({ withinMs, onceWithinMs });
    let hasLogged = false;
    while (!this.#supervisor.isEmpty) {
      await sleep(POLL_MS);
      if (hasLogged || !this.#supervisor.report().some(({ once }) => once === 'running')) continue;
      hasLogged = true;
      this.#logger.info(
        { event: 'agent_waits_for_once', onceWithinMs },
        'Waiting for at-most-once tasks to finish; a second signal stops only the agent and leaves them running',
      );
    }
    await withTimeout(Promise.all(this.#pendingCleanups), CLEANUP_MS_MAX);
  }

  /** Called for each new session: registers the host and watches its plan. */
  begin(client: Coordination): void {
    void this.#registerWithRetry(client);
  }

  over(cause: unknown): void {
    if (this.#stopping.signal.aborted) return;
    this.#logger.error({ event: 'agent_session_over', reason: messageOf(cause) }, 'The agent lost its session');
    this.#failure.abort(cause);
  }

  get #access() {
    const { connect: servers, auth, tls } = this.#settings;
    return { servers, auth, ...(tls && { tls }) };
  }

  #recordSession(client: Client): Client {
    recordSession(this.#settings.directory, client.sessionKey);
    return client;
  }

  async #registerWithRetry(client: Coordination): Promise<void> {
    const onError = (error: unknown, { waitMs }: { readonly waitMs: number }) => {
      if (isFinal(client.state)) throw error;
      const facts = { host: this.host, code: codeOf(error), reason: messageOf(error), waitMs };
      this.#logger.error(
        { event: 'agent_not_registered', ...facts },
        'Cannot register this host; retrying while its workers keep running',
      );
    };
    // Rejects only on shutdown or when the session is over. The next session registers again.
    await retry(() => this.#register(client), {
      backoff: registerBackoff,
      signal: this.#stopping.signal,
      onError,
    }).catch(() => {});
  }

  async #register(client: Coordination): Promise<void> {
    this.#store = new FleetStore(client, this.#settings.root);
    await this.#ensureToken(this.#store);
    await this.#presence?.stop();
    this.#publishedRecord = '';
    this.#presence = new PersistentEphemeral(client, { path: this.path, data: this.#record() });
    await this.#presence.start();
    const plan = new NodeMirror(client, { path: this.#paths.path('host-plans', this.host) });
    plan.events.subscribe(({ kind }) => {
      if (kind !== 'stale' && kind !== 'lost') this.#applyPlan(plan.znode?.data);
    });
    await plan.start();
    this.#applyPlan(plan.znode?.data);
    this.#logger.info({ event: 'agent_registered', host: this.host, address: this.#address }, 'Agent registered');
  }

  /** Under roles, an agent may not create the token. The first master does. */
  async #ensureToken(store: FleetStore): Promise<void> {
    // Read it first, so that an agent that has lost its role still reports `no_auth`.
    if ((await store.token()) !== undefined) return;
    const token = await store.ensureToken(newToken()).catch(ignoreCodes('no_auth', 'no_node'));
    if (token === undefined) throw new TaskStoreError({ code: 'not_initialised', root: this.#settings.root });
  }

  #applyPlan(data: Buffer | null | undefined): void {
    if (this.#stopping.signal.aborted) return;
    try {
      const plan: HostPlan = data === undefined ? { workers: [], specs: {} } : decodeRecord('host plan', data);
      this.#supervisor.follow(plan);
      this.#checks.follow(plan);
      const inUse = Object.values(plan.specs).flatMap(({ release }) => release ?? []);
      // A host that returns from a reboot has no plan yet, and may have the last copy of a release that is needed.
      if (data !== undefined) this.#releases.prune(new Set([...inUse, ...(plan.releases ?? [])]));
    } catch (error) {
      this.#logger.error(
        { event: 'host_plan_unusable', reason: messageOf(error) },
        'Cannot decode the host plan; leaving the current workers unchanged',
      );
    }
    this.#poll();
  }

  /** Polls the workers and publishes the agent record if it changed. */
  #poll(): void {
    this.#supervisor.poll();
    const record = this.#record();
    if (this.#presence?.state !== 'present' || String(record) === this.#publishedRecord) return;
    this.#publishedRecord = String(record);
    this.#presence.update(record).catch((error: unknown) => {
      this.#publishedRecord = '';
      this.#logger.debug({ reason: messageOf(error) }, 'Cannot update the agent record; retrying');
    });
  }

  #record(): Buffer {
    const { host, labels, memoryMb, resources, devices } = this.#settings;
    const checks = this.#checks.report();
    const own: Omit<AgentRecord, 'workers'> = {
      host,
      pid: process.pid,
      startedAt: this.#startedAt,
      address: this.#address,
      labels,
      memoryMb,
      ...(resources && { resources }),
      ...(devices && { devices }),
      platform: `${process.platform}-${process.arch}`,
      node: process.versions.node,
      ...(checks.length > 0 && { checks }),
    };
    return encodeRecord('agent', { ...own, workers: this.#supervisor.report() });
  }

  async #releaseDirectory({ release, url }: FleetSpec): Promise<string> {
    if (release === undefined) return this.#settings.directory;
    const [peers, token = ''] = await Promise.all([this.#peers(), this.#store?.token()]);
    return this.#releases.releaseDirectory(release, { peers, token, url, tls: this.#settings.tls });
  }

  async #peers(): Promise<readonly string[]> {
    const client = this.#sessions?.client;
    if (client === undefined) return [];
    const hosts = (await client.getChildren(this.#paths.folder('agents'))).filter((host) => host !== this.host);
    const paths = hosts.map((host) => this.#paths.path('agents', host));
    return (await readZnodes(client, paths)).flatMap(({ data }) => tryDecodeRecord('agent', data)?.address ?? []);
  }

  /** A worker that the agent had to kill could not record its own stop. If this fails, its tasks show `worker_lost`. */
  async #recordStop(workerId: string): Promise<void> {
    const client = this.#sessions?.client;
    if (client === undefined) return;
    const record = { layout: new Layout(this.#settings.root), workerId, stop: 'busy' } as const;
    await recordWorkerStop(client, record, { timeoutMs: RECORD_MS_MAX }).catch(() => undefined);
  }

  #cleanUpAfter(status: WorkerStatus, cause: 'exited' | 'killed'): void {
    const { workerId } = status;
    const cleanup = (cause === 'killed' ? this.#recordStop(workerId) : Promise.resolve())
      .then(() => expireSession(status, this.#access))
      .catch((error: unknown) => {
        this.#logger.warn(
          { event: 'worker_session_not_ended', workerId, reason: messageOf(error) },
          'Cannot expire the session of a dead worker; its tasks will be reassigned after the session timeout',
        );
      })
      .finally(() => this.#pendingCleanups.delete(cleanup));
    this.#pendingCleanups.add(cleanup);
  }
}
