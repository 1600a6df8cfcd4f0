import { join } from 'node:path';
import { openAt } from '@reeve/access';
import { type Backoff, backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { setInterval, sleep } from '@reeve/base/timers';
import { type Client, type Coordination, connect, isFinal, type SessionKey } from '@reeve/client';
import { type Guest, Sessions } from '@reeve/discovery';
import { type AgentRecord, decodeRecord, encodeRecord, FleetPlaces, type FleetSpec, FleetStore } from '@reeve/fleets';
import { NodeMirror, PersistentEphemeral } from '@reeve/recipes';
import { type AgentOptions, type AgentSettings, completeOptions } from './agent-options.ts';
import { AgentServer } from './agent-server.ts';
import { noteSession, takeDirectory } from './agent-state-file.ts';
import { endLife } from './expire-session.ts';
import { localAddress } from './local-address.ts';
import { ReleaseStore } from './release-store.ts';
import { Supervisor } from './supervisor.ts';
import { newToken } from './token-server.ts';
import type { WorkerStatus } from './worker-status.ts';

/** How often workers are looked after: those that an earlier agent has started tell nobody of their end. */
const LOOK_MS = 250;
/** An agent that stops waits so long until the sessions of workers that it had to kill are ended. */
const BURIAL_MS_MAX = 3_000;
/** No host is called so. */
const NOBODY = ' ';
/** The wait before this host is registered again, when that has failed. */
const registerBackoff: Backoff = { baseMs: 500, factor: 2, ceilingMs: 30_000, jitter: 0.5 };

/** An agent that runs. */
export interface RunningAgent {
  readonly host: string;
  /** Where it serves releases and logs. */
  readonly address: string;
  /** Leaves; with `stopWorkersMs`, when its workers have ended. */
  stop(): Promise<void>;
}

/**
 * Runs an agent: what the primary plans for this machine runs here, and nothing else of any fleet.
 *
 * @throws AgentError for an option that is not legal; ClientError when no coordinator answers
 */
export async function runAgent(options: AgentOptions): Promise<RunningAgent> {
  const agent = new Agent(completeOptions(options));
  await agent.start();
  return agent;
}

class Agent implements RunningAgent, Guest {
  readonly path: string;
  readonly #settings: AgentSettings;
  readonly #logger: Logger;
  readonly #places: FleetPlaces;
  readonly #releases: ReleaseStore;
  readonly #supervisor: Supervisor;
  readonly #startedAt = Date.now();
  /** Left behind by a dead agent. */
  readonly #orphaned: SessionKey | undefined;
  #server: AgentServer | undefined;
  #address = '';
  #token: string | undefined;
  #sessions: Sessions | undefined;
  #presence: PersistentEphemeral | undefined;
  /** Sessions of dead workers that are being ended. */
  readonly #burials = new Set<Promise<void>>();
  #looking: NodeJS.Timeout | undefined;
  #told = '';
  #phase: 'running' | 'stopping' = 'running';

  constructor(settings: AgentSettings) {
    const { root, host, directory, command, env, logger } = settings;
    this.#settings = settings;
    this.#logger = logger;
    this.#places = new FleetPlaces(root);
    this.path = this.#places.path('agents', host);
    this.#orphaned = takeDirectory(directory);
    this.#releases = new ReleaseStore(join(directory, 'releases'));
    this.#supervisor = new Supervisor({
      directory: join(directory, 'workers'),
      command,
      // The root is that of the namespace already.
      env: { ...env, REEVE_CONNECT: settings.connect, REEVE_ROOT: root, REEVE_NAMESPACE: undefined },
      labels: settings.labels,
      folderOf: (spec) => this.#folderOf(spec),
      onDead: (status) => this.#buried(status),
      logger,
    });
  }

  get host(): string {
    return this.#settings.host;
  }

  get address(): string {
    return this.#address;
  }

  async start(): Promise<void> {
    const { connect: servers, sessionTimeoutMs, listenPort } = this.#settings;
    const options = { ...this.#access, sessionTimeoutMs, logger: this.#logger };
    const open = () => openAt(this.#settings.root, (aclOf) => connect({ ...options, aclOf }));
    this.#sessions = await Sessions.open(async () => this.#noted(await open()));
    await this.#requireRole(this.#sessions);
    // Otherwise this host is away until it has expired.
    if (this.#orphaned !== undefined) await endLife({ session: this.#orphaned }, this.#access).catch(() => undefined);
    const host = this.#settings.listenHost ?? (await localAddress(servers));
    this.#server = new AgentServer({
      host,
      port: listenPort,
      token: () => this.#token,
      problem: () => (this.#presence?.state === 'present' ? undefined : 'no session with a coordinator'),
      releases: this.#releases,
      logOf: (worker) => this.#supervisor.logOf(worker),
      logger: this.#logger,
    });
    await this.#server.start();
    this.#address = this.#server.address;
    this.#sessions.welcome(this);
    this.#looking = setInterval(() => this.#look(), LOOK_MS);
  }

  /** Who may not register would try for ever: what deletes nothing is refused for the same reason. */
  async #requireRole(sessions: Sessions): Promise<void> {
    try {
      await sessions.client.delete(this.#places.path('agents', NOBODY));
    } catch (error) {
      if (codeOf(error) !== 'no_auth') return;
      await sessions.close();
      throw error;
    }
  }

  async stop(): Promise<void> {
    this.#phase = 'stopping';
    const { stopWorkersMs } = this.#settings;
    if (stopWorkersMs !== undefined) await this.#stopWorkers(stopWorkersMs);
    clearInterval(this.#looking);
    await this.#server?.stop();
    await this.#sessions?.close();
  }

  async #stopWorkers(withinMs: number): Promise<void> {
    const { finishOnceMs: onceWithinMs } = this.#settings;
    // Others are started elsewhere as these end.
    await this.#presence?.stop().catch(() => undefined);
    this.#supervisor.stopAll({ withinMs, onceWithinMs });
    let isTold = false;
    while (!this.#supervisor.isEmpty) {
      await sleep(LOOK_MS);
      if (isTold || !this.#supervisor.report().some(({ once }) => once === 'running')) continue;
      isTold = true;
      this.#logger.info(
        { event: 'agent_waits_for_once', onceWithinMs },
        'waiting for tasks that may run only once; a second signal ends only the agent, and they go on',
      );
    }
    await Promise.race([Promise.all(this.#burials), sleep(BURIAL_MS_MAX, { ref: false })]);
  }

  /** A session begins: the machine shows itself, and learns what it is to run. */
  begin(client: Coordination): void {
    void this.#keepEntering(client);
  }

  over(cause: unknown): void {
    if (this.#phase === 'stopping') return;
    this.#logger.error({ event: 'agent_session_over', reason: messageOf(cause) }, 'the agent has no session any more');
  }

  get #access() {
    const { connect: servers, auth, tls } = this.#settings;
    return { servers, auth, ...(tls && { tls }) };
  }

  #noted(client: Client): Client {
    noteSession(this.#settings.directory, client.sessionKey);
    return client;
  }

  async #keepEntering(client: Coordination): Promise<void> {
    const isOver = () => this.#phase === 'stopping' || isFinal(client.state);
    for (let failures = 1; !isOver(); failures += 1) {
      try {
        return await this.#enter(client);
      } catch (error) {
        if (isOver()) return;
        const waitMs = backoffMs(registerBackoff, failures, Math.random);
        const facts = { host: this.host, code: codeOf(error), reason: messageOf(error), waitMs };
        this.#logger.error(
          { event: 'agent_not_registered', ...facts },
          'cannot register this host; its workers go on; retrying',
        );
        await sleep(waitMs, { ref: false });
      }
    }
  }

  async #enter(client: Coordination): Promise<void> {
    this.#token = await new FleetStore(client, this.#settings.root).ensureToken(newToken());
    await this.#presence?.stop();
    this.#told = '';
    this.#presence = new PersistentEphemeral(client, { path: this.path, data: this.#record() });
    await this.#presence.start();
    const plan = new NodeMirror(client, { path: this.#places.path('host-plans', this.host) });
    plan.events.subscribe(({ kind }) => {
      if (kind !== 'stale' && kind !== 'lost') this.#planned(plan.znode?.data);
    });
    await plan.start();
    this.#planned(plan.znode?.data);
    this.#logger.info({ event: 'agent_registered', host: this.host, address: this.#address }, 'agent registered');
  }

  #planned(data: Buffer | null | undefined): void {
    if (this.#phase === 'stopping') return;
    try {
      const plan = data === undefined ? { workers: [], specs: {} } : decodeRecord('host plan', data);
      this.#supervisor.follow(plan);
      this.#releases.forget(new Set(Object.values(plan.specs).flatMap(({ release }) => release ?? [])));
    } catch (error) {
      this.#logger.error(
        { event: 'host_plan_unusable', reason: messageOf(error) },
        'cannot read what this host is to run; its workers go on as they are',
      );
    }
    this.#look();
  }

  /** Looks after the workers, and tells the primary what has changed. */
  #look(): void {
    this.#supervisor.look();
    const record = this.#record();
    if (this.#presence?.state !== 'present' || String(record) === this.#told) return;
    this.#told = String(record);
    this.#presence.update(record).catch((error: unknown) => {
      this.#told = '';
      this.#logger.debug({ reason: messageOf(error) }, 'cannot tell what runs here; retrying');
    });
  }

  #record(): Buffer {
    const { host, labels, memoryMb } = this.#settings;
    const own: Omit<AgentRecord, 'workers'> = {
      host,
      pid: process.pid,
      startedAt: this.#startedAt,
      address: this.#address,
      labels,
      memoryMb,
      platform: `${process.platform}-${process.arch}`,
      node: process.versions.node,
    };
    return encodeRecord('agent', { ...own, workers: this.#supervisor.report() });
  }

  async #folderOf({ release, url }: FleetSpec): Promise<string> {
    if (release === undefined) return this.#settings.directory;
    return this.#releases.folderOf(release, { peers: await this.#peers(), token: this.#token ?? '', url });
  }

  async #peers(): Promise<readonly string[]> {
    const client = this.#sessions?.client;
    if (client === undefined) return [];
    const hosts = (await client.getChildren(this.#places.folder('agents'))).filter((host) => host !== this.host);
    const found = await client.multiRead(
      hosts.map((host) => ({ op: 'getData' as const, path: this.#places.path('agents', host) })),
    );
    return found.flatMap((result) => ('data' in result ? [decodeRecord('agent', result.data).address] : []));
  }

  #buried(status: WorkerStatus): void {
    const { workerId } = status;
    const burial = endLife(status, this.#access)
      .catch((error: unknown) => {
        this.#logger.warn(
          { event: 'worker_session_not_ended', workerId, reason: messageOf(error) },
          'cannot end the session of a dead worker; its tasks move on when it has expired',
        );
      })
      .finally(() => this.#burials.delete(burial));
    this.#burials.add(burial);
  }
}
