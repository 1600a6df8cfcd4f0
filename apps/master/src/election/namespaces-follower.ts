import type { AccessRules } from '@reeve/access';
import { type Backoff, backoffMs, eachLimited, ignoreCodes, type Logger, messageOf, SingleFlight } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Client, isFinal } from '@reeve/client';
import { NamespaceStore } from '@reeve/task-store';
import { NAMESPACE_DEFAULT, namespaceAt, namespaceRoot, namespacesFolder, RecordError } from '@reeve/tasks';
import type { MasterSettings } from '../master-options.ts';
import type { RunExclusive } from './leader-rebalancer.ts';
import { type MasterRole, MasterSession } from './master-session.ts';

export interface NamespacesFollowerOptions {
  readonly client: Client;
  /** The client's ACL rules. */
  readonly access: AccessRules;
  readonly settings: MasterSettings;
  /** Called with the role in the root namespace. */
  readonly onRole: (role: MasterRole) => void;
}

/** Maximum concurrent starts per reconciliation. A namespace added later does not wait for them. */
const STARTS_IN_FLIGHT = 8;
const retryBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** Runs a `MasterSession` in every namespace as they are added and removed, all on one coordinator session. */
export class NamespacesFollower {
  readonly #client: Client;
  readonly #access: AccessRules;
  readonly #settings: MasterSettings;
  readonly #store: NamespaceStore;
  /** The root namespace: the default one, unless the master serves a single namespace. */
  readonly #own: MasterSession;
  readonly #others = new Map<string, MasterSession>();
  readonly #reconciliation = new SingleFlight(() => this.#retry(() => this.#reconcileOnce()));
  #handovers: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor({ client, access, settings, onRole }: NamespacesFollowerOptions) {
    this.#client = client;
    this.#access = access;
    this.#settings = settings;
    this.#store = new NamespaceStore(client, settings.root);
    const name = namespaceAt(settings.root)?.namespace ?? NAMESPACE_DEFAULT;
    this.#own = new MasterSession({
      client,
      access,
      settings,
      onRole,
      namespace: name,
      // With only one namespace there is no load to spread, so the order need not change.
      equals: () => (name === NAMESPACE_DEFAULT && this.#others.size === 0 ? 'by arrival' : 'spread'),
      runExclusive: this.#runExclusive,
    });
  }

  /** Resolves when the session has ended. */
  get ended(): Promise<void> {
    return this.#own.ended;
  }

  get own(): MasterSession {
    return this.#own;
  }

  /** The sessions of the other namespaces, by name. */
  get others(): ReadonlyMap<string, MasterSession> {
    return this.#others;
  }

  /** Resolves once it is a candidate in the root namespace. The others start in the background. */
  async start(): Promise<void> {
    await this.#own.start();
    void this.#follow();
  }

  /** Closes the session, which removes all its candidates so that other masters take over immediately. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([this.#own, ...this.#others.values()].map((session) => session.stop()));
    await this.#client.close();
  }

  get #isOver(): boolean {
    return this.#isStopped || isFinal(this.#client.state);
  }

  async #follow(): Promise<void> {
    this.#client.onSession(({ to }) => {
      if (to === 'connected') this.#reconcile();
    });
    await this.#retry(() =>
      this.#client.watch(namespacesFolder(this.#settings.root), 'persistent', () => this.#reconcile()),
    );
    this.#reconcile();
  }

  #reconcile(): void {
    void this.#reconciliation.run();
  }

  /** Leaves deleted namespaces and joins new ones. */
  async #reconcileOnce(): Promise<void> {
    const wanted = new Set<string>();
    const names = await this.#store.candidates();
    await eachLimited(names, STARTS_IN_FLIGHT, async (name) => {
      if (await this.#isInUse(name)) wanted.add(name);
    });
    if (this.#isOver) return;
    const wasAlone = this.#others.size === 0;
    for (const [name, session] of this.#others) if (!wanted.has(name)) this.#leave(name, session);
    const missing = [...wanted].filter((name) => !this.#others.has(name));
    for (const name of missing) this.#others.set(name, this.#createSession(name));
    if (wasAlone !== (this.#others.size === 0)) this.#own.checkElectionOrder();
    void eachLimited(missing, STARTS_IN_FLIGHT, (name) => this.#begin(name));
  }

  async #isInUse(name: string): Promise<boolean> {
    if (await this.#readIsInUse(name)) return true;
    // Watch it, because a deletion is abandoned if a task arrives at the last moment, which does not touch the folder.
    const { root } = this.#settings;
    await this.#client
      .exists(namespaceRoot({ root, namespace: name }), { watch: this.#changed })
      .catch(ignoreCodes('no_auth'));
    return this.#readIsInUse(name);
  }

  readonly #changed = (): void => this.#reconcile();

  async #readIsInUse(name: string): Promise<boolean> {
    try {
      return (await this.#store.read(name))?.record.phase === 'in_use';
    } catch (error) {
      // An unreadable record does not prove that the namespace is being deleted.
      if (error instanceof RecordError) return true;
      throw error;
    }
  }

  async #begin(name: string): Promise<void> {
    let session = this.#others.get(name);
    await this.#retry(async () => {
      // The namespace was deleted meanwhile. If it was recreated, another call handles it.
      if (session === undefined || this.#others.get(name) !== session) return;
      try {
        await session.start();
      } catch (error) {
        await session.leave();
        if (this.#others.get(name) !== session) return;
        session = this.#createSession(name);
        this.#others.set(name, session);
        throw error;
      }
    });
  }

  #leave(name: string, session: MasterSession): void {
    this.#others.delete(name);
    // Anything left behind goes away with the namespace or the session.
    session.leave().catch((error: unknown) => {
      this.#settings.logger.debug({ namespace: name, reason: messageOf(error) }, 'cannot leave a namespace');
    });
  }

  #createSession(namespace: string): MasterSession {
    const { root, logger } = this.#settings;
    return new MasterSession({
      client: this.#client,
      access: this.#access,
      settings: {
        ...this.#settings,
        root: namespaceRoot({ root, namespace }),
        logger: withNamespace(logger, namespace),
      },
      onRole: () => {},
      onRootChanged: () => this.#reconcile(),
      namespace,
      equals: () => 'spread',
      runExclusive: this.#runExclusive,
    });
  }

  /** Each handover briefly pauses a namespace, so only one runs at a time. */
  readonly #runExclusive: RunExclusive = (work) => {
    const turn = this.#handovers.then(() => (this.#isOver ? undefined : work()));
    this.#handovers = turn.catch(() => undefined);
    return turn;
  };

  /** Retries until it succeeds or the session ends. */
  async #retry(work: () => Promise<unknown>): Promise<void> {
    for (let failures = 1; !this.#isOver; failures += 1) {
      try {
        await work();
        return;
      } catch (error) {
        if (this.#isOver) return;
        const waitMs = backoffMs(retryBackoff, failures, this.#settings.random);
        const facts = { reason: messageOf(error), waitMs };
        this.#settings.logger.warn(
          { event: 'namespaces_not_served', ...facts },
          'cannot serve all namespaces; retrying',
        );
        await sleep(waitMs, { ref: false });
      }
    }
  }
}

/** Returns a logger that adds the namespace to every line. */
function withNamespace(logger: Logger, namespace: string): Logger {
  const forward = (level: keyof Logger) => (facts: object, message: string) => {
    logger[level]({ namespace, ...facts }, message);
  };
  return { debug: forward('debug'), info: forward('info'), warn: forward('warn'), error: forward('error') };
}
