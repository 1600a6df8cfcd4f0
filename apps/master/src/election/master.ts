import { AccessRules } from '@reeve/access';
import { type Backoff, backoffMs, messageOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { createClient } from '@reeve/client';
import { NAMESPACE_DEFAULT, namespaceAt } from '@reeve/tasks';
import { completeOptions, type MasterOptions, type MasterSettings } from '../master-options.ts';
import type { TermSurvey } from '../scheduling/scheduler.ts';
import type { MasterReport, MasterRole, MasterSession } from './master-session.ts';
import { NamespacesFollower } from './namespaces-follower.ts';
import { reachedBy } from './reached-by.ts';

/** The wait before a new session is tried when the last one is over or could not be had. */
const sessionBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** A master that runs in this process. */
export interface RunningMaster {
  /** Its name, as in znodes and logs. */
  readonly masterId: string;
  readonly role: MasterRole;
  /** What it is in the namespace of its root, and knows there. */
  report(): MasterReport;
  /** The same for each of the other namespaces, by name. */
  namespaces(): ReadonlyMap<string, MasterReport>;
  /** What it knows in detail where it is the primary, by namespace. Looks at every ready task. */
  surveys(): ReadonlyMap<string, TermSurvey>;
  /** The namespace of its root. */
  readonly namespace: string;
  /** Calls `listener` at every change of role, until the returned function is called. */
  onRole(listener: (role: MasterRole) => void): () => void;
  /**
   * Stands down and closes the session: a backup takes over at once. Takes two seconds at most; out of touch it
   * returns at once, and a backup takes over when the session has expired. Idempotent.
   */
  stop(): Promise<void>;
}

/**
 * Runs a master: it makes the folders where they are missing, follows the tree, and stands for primary. Resolves when
 * it is in line. From then on it survives lost connections, lost sessions and coordinators that are away.
 *
 * @throws ClientError when no coordinator answers; MasterError for an option that is not legal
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
  #role: MasterRole = 'away';
  #hasSaid = false;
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
      await this.#pause(backoffMs(sessionBackoff, failures, this.#settings.random));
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
    const client = createClient({ servers, auth, ...secure, sessionTimeoutMs, logger, random, aclOf: access.aclOf });
    const onRole = (role: MasterRole) => this.#become(role);
    const session = new NamespacesFollower({ client, access, settings: this.#settings, onRole });
    // From now on a stop ends it, whatever it waits for.
    this.#session = session;
    try {
      await session.start();
    } catch (error) {
      await session.stop();
      throw error;
    }
    this.#settings.onSession(client.sessionKey);
    this.#sayWhetherOpen(access);
    return session;
  }

  /** Once: whoever runs it decides whether that is meant. */
  #sayWhetherOpen(access: AccessRules): void {
    const { connect, root, logger } = this.#settings;
    if (this.#hasSaid || access.areInEffect(root) || reachedBy(connect) === 'this machine') return;
    this.#hasSaid = true;
    logger.warn(
      { event: 'open_to_everybody', connect },
      'whoever can connect to the coordinators may read all results and run programs on workers; "reeve access apply" closes that',
    );
  }

  #become(role: MasterRole): void {
    if (role === this.#role) return;
    this.#role = role;
    this.#settings.logger.info({ event: 'master_role', masterId: this.masterId, role }, 'master role changed');
    for (const listener of [...this.#listeners]) listener(role);
  }

  #pause(waitMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, waitMs);
      this.#stopping.signal.addEventListener(
        'abort',
        () => {
          clearTimeout(timer);
          resolve();
        },
        { once: true },
      );
    });
  }
}
