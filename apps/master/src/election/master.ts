import { AccessRules } from '@reeve/access';
import { type Backoff, backoffMs, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Client, createClient } from '@reeve/client';
import { type Capacity, readBackupRecord, readCapacity, readOutboxes, toWriteLimit } from '@reeve/task-store';
import {
  type BackupRecord,
  Layout,
  NAMESPACE_DEFAULT,
  namespaceAt,
  namespaceRoot,
  type OutboxState,
} from '@reeve/tasks';
import { completeOptions, type MasterOptions, type MasterSettings } from '../master-options.ts';
import type { TermSurvey } from '../scheduling/scheduler.ts';
import type { MasterReport, MasterRole, MasterSession } from './master-session.ts';
import { NamespacesFollower } from './namespaces-follower.ts';
import { reachedBy } from './reached-by.ts';

/** The backoff before opening a new session after the last one ended or failed. */
const sessionBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** A master that runs in this process. */
export interface RunningMaster {
  /** Its name in znodes and logs. */
  readonly masterId: string;
  readonly role: MasterRole;
  /** Returns its status in the root namespace. */
  report(): MasterReport;
  /** Returns its status in each other namespace, by name. */
  namespaces(): ReadonlyMap<string, MasterReport>;
  /** Returns detailed statistics for each namespace in which it is primary. Scans every ready task. */
  surveys(): ReadonlyMap<string, TermSurvey>;
  /** Reads what the cluster knows about its backups. Resolves to undefined if no coordinator answers within a second. */
  readBackups(): Promise<BackupRecord | undefined>;
  /** Reads the cluster's capacity. Resolves to undefined if no coordinator answers within a second. */
  readCapacity(): Promise<Capacity | undefined>;
  /** Reads the outboxes of the namespaces in which it is primary. Omits a namespace that takes over a second. */
  readOutboxes(): Promise<readonly (OutboxState & { readonly namespace: string })[]>;
  /** The name of the root namespace. */
  readonly namespace: string;
  /** Calls `listener` on every role change. Returns a function that unsubscribes. */
  onRole(listener: (role: MasterRole) => void): () => void;
  /**
   * Resigns and closes the session, so that a standby takes over immediately. Takes at most two seconds. While
   * disconnected it returns at once, and a standby takes over when the session expires. Idempotent.
   */
  stop(): Promise<void>;
}

/**
 * Starts a master: creates missing folders, loads the tree and joins the election. Resolves once it is a candidate.
 * From then on it survives lost connections, expired sessions and coordinator outages. Until then they fail the
 * start, so a long-running process calls this function through `retryStart`.
 *
 * @throws ClientError if no coordinator is reachable; MasterError for an invalid option
 * @example
 * const master = await runMaster({ connect: '127.0.0.1:2181', logger });
 */
export async function runMaster(options: MasterOptions): Promise<RunningMaster> {
  const master = new Master(completeOptions(options));
  await master.start();
  return master;
}

class Master implements RunningMaster {
  readonly #settings: MasterSettings;
  readonly #listeners = new Set<(role: MasterRole) => void>();
  readonly #stopping = new AbortController();
  #session: NamespacesFollower | undefined;
  #client: Client | undefined;
  #role: MasterRole = 'away';
  #hasWarned = false;
  #running: Promise<void> = Promise.resolve();

  constructor(settings: MasterSettings) {
    this.#settings = settings;
  }

  get masterId(): string {
    return this.#settings.name;
  }

  get role(): MasterRole {
    return this.#role;
  }

  report(): MasterReport {
    return this.#session?.own.report() ?? { role: 'away' };
  }

  namespaces(): ReadonlyMap<string, MasterReport> {
    return new Map([...(this.#session?.others ?? [])].map(([name, session]) => [name, session.report()]));
  }

  get namespace(): string {
    return namespaceAt(this.#settings.root)?.namespace ?? NAMESPACE_DEFAULT;
  }

  surveys(): ReadonlyMap<string, TermSurvey> {
    const { own, others = new Map<string, MasterSession>() } = this.#session ?? {};
    const sessions = own === undefined ? [] : [[this.namespace, own] as const, ...others];
    const surveys = new Map<string, TermSurvey>();
    for (const [name, session] of sessions) {
      const survey = session.survey();
      if (survey !== undefined) surveys.set(name, survey);
    }
    return surveys;
  }

  async readBackups(): Promise<BackupRecord | undefined> {
    if (this.#client?.state !== 'connected') return undefined;
    return readBackupRecord(this.#client, this.#settings.root, { timeoutMs: 1_000 }).catch(() => undefined);
  }

  async readCapacity(): Promise<Capacity | undefined> {
    if (this.#client?.state !== 'connected') return undefined;
    return readCapacity(this.#client, this.#settings.root, { timeoutMs: 1_000 }).catch(() => undefined);
  }

  async readOutboxes(): ReturnType<RunningMaster['readOutboxes']> {
    const client = this.#client;
    if (client?.state !== 'connected') return [];
    const root = namespaceAt(this.#settings.root)?.root ?? this.#settings.root;
    const read = async (namespace: string) => {
      const layout = new Layout(namespaceRoot({ root, namespace }));
      const states = await readOutboxes(client, layout, { timeoutMs: 1_000 }).catch(() => []);
      return states.map((state) => ({ namespace, ...state }));
    };
    const led = [[this.namespace, this.report()] as const, ...this.namespaces()].filter(
      ([, { role }]) => role === 'primary',
    );
    return (await Promise.all(led.map(([namespace]) => read(namespace)))).flat();
  }

  onRole(listener: (role: MasterRole) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async start(): Promise<void> {
    const session = await this.#open();
    this.#running = this.#keepRunning(session);
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#session?.stop();
    await this.#running;
  }

  async #keepRunning(first: NamespacesFollower): Promise<void> {
    await first.ended;
    for (let failures = 1; !this.#stopping.signal.aborted; failures += 1) {
      const waitMs = backoffMs(sessionBackoff, failures, this.#settings.random);
      await sleep(waitMs, { signal: this.#stopping.signal }).catch(() => undefined);
      if (this.#stopping.signal.aborted) return;
      try {
        const session = await this.#open();
        failures = 0;
        await session.ended;
      } catch (error) {
        if (this.#stopping.signal.aborted) return;
        this.#settings.logger.warn(
          { event: 'master_session_failed', reason: messageOf(error) },
          'cannot start a session with the coordinator; retrying',
        );
      }
    }
  }

  async #open(): Promise<NamespacesFollower> {
    const { connect: servers, auth, tls, sessionTimeoutMs, logger, random } = this.#settings;
    const secure = tls === undefined ? {} : { tls };
    const access = new AccessRules();
    const rules = { aclOf: access.aclOf, writeLimit: toWriteLimit(this.#settings.root) };
    const client = createClient({ servers, auth, ...secure, sessionTimeoutMs, logger, random, ...rules });
    const onRole = (role: MasterRole) => this.#become(role);
    const session = new NamespacesFollower({ client, access, settings: this.#settings, onRole });
    // Set first, so that stop() can interrupt the start.
    this.#session = session;
    this.#client = client;
    try {
      await session.start();
    } catch (error) {
      await session.stop();
      throw error;
    }
    this.#settings.onSession(client.sessionKey);
    this.#warnIfOpen(access);
    return session;
  }

  /** Warns once if the cluster is reachable from other machines and has no roles. */
  #warnIfOpen(access: AccessRules): void {
    const { connect, root, logger } = this.#settings;
    if (this.#hasWarned || access.areInEffect(root) || reachedBy(connect) === 'this machine') return;
    this.#hasWarned = true;
    logger.warn(
      { event: 'open_to_everybody', connect },
      'the cluster has no roles: every client that the coordinators admit can read all results and run commands on workers; apply roles with "reeve access apply"',
    );
  }

  #become(role: MasterRole): void {
    if (role === this.#role) return;
    this.#role = role;
    this.#settings.logger.info({ event: 'master_role', masterId: this.masterId, role }, 'master role changed');
    for (const listener of [...this.#listeners]) listener(role);
  }
}
