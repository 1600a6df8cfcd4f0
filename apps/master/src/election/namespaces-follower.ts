import type { AccessRules } from '@reeve/access';
import { type Backoff, backoffMs, eachLimited, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Client, isFinal } from '@reeve/client';
import { NamespaceStore } from '@reeve/task-store';
import { NAMESPACE_DEFAULT, namespaceAt, namespaceRoot, namespacesFolder, RecordError } from '@reeve/tasks';
import type { MasterSettings } from '../master-options.ts';
import type { InTurn } from './leader-rebalancer.ts';
import { type MasterRole, MasterSession } from './master-session.ts';

/** What a follower of namespaces works with. */
export interface FollowerParts {
  readonly client: Client;
  /** Those of the client. */
  readonly access: AccessRules;
  readonly settings: MasterSettings;
  /** Told of the role in the namespace of the root itself. */
  readonly onRole: (role: MasterRole) => void;
}

/** So many are begun at the same time; one that comes later waits for none of them. */
const STARTS_IN_FLIGHT = 8;
/** The wait before something that failed is tried again. */
const retryBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** Stands for primary in every namespace, as they come and go, all on one session with the coordinators. */
export class NamespacesFollower {
  readonly #client: Client;
  readonly #access: AccessRules;
  readonly #settings: MasterSettings;
  readonly #store: NamespaceStore;
  /** In the root itself: the default namespace, unless the master serves one alone. */
  readonly #own: MasterSession;
  readonly #others = new Map<string, MasterSession>();
  #looking: 'no' | 'yes' | 'yes, and again' = 'no';
  #turns: Promise<void> = Promise.resolve();
  #phase: 'running' | 'stopped' = 'running';

  constructor({ client, access, settings, onRole }: FollowerParts) {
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
      // A master that is the only one to lead has nothing to share, and its place need not change.
      equals: () => (name === NAMESPACE_DEFAULT && this.#others.size === 0 ? 'by arrival' : 'spread'),
      inTurn: this.#inTurn,
    });
  }

  /** Resolves when the session is over. */
  get ended(): Promise<void> {
    return this.#own.ended;
  }

  get own(): MasterSession {
    return this.#own;
  }

  /** Where else it stands, by namespace. */
  get others(): ReadonlyMap<string, MasterSession> {
    return this.#others;
  }

  /** Resolves when it is in line in the root; the other namespaces follow. */
  async start(): Promise<void> {
    await this.#own.start();
    void this.#follow();
  }

  /** Closes the session: all candidates go with it, so that others take over at once. */
  async stop(): Promise<void> {
    this.#phase = 'stopped';
    await Promise.all([this.#own, ...this.#others.values()].map((session) => session.stop()));
    await this.#client.close();
  }

  get #isOver(): boolean {
    return this.#phase === 'stopped' || isFinal(this.#client.state);
  }

  async #follow(): Promise<void> {
    this.#client.onSession(({ to }) => {
      if (to === 'connected') this.#look();
    });
    await this.#untilDone(() =>
      this.#client.watch(namespacesFolder(this.#settings.root), 'persistent', () => this.#look()),
    );
    this.#look();
  }

  #look(): void {
    if (this.#looking === 'no') void this.#lookUntilSettled();
    else this.#looking = 'yes, and again';
  }

  async #lookUntilSettled(): Promise<void> {
    do {
      this.#looking = 'yes';
      await this.#untilDone(() => this.#compare());
    } while (this.#looking === ('yes, and again' as string) && !this.#isOver);
    this.#looking = 'no';
  }

  /** Leaves the namespaces that are gone or go, and begins in those that are new. */
  async #compare(): Promise<void> {
    const wanted = new Set<string>();
    const names = (await this.#store.names()).filter((name) => name !== NAMESPACE_DEFAULT);
    await eachLimited(names, STARTS_IN_FLIGHT, async (name) => {
      if (await this.#isInUse(name)) wanted.add(name);
    });
    if (this.#isOver) return;
    const wasAlone = this.#others.size === 0;
    for (const [name, session] of this.#others) if (!wanted.has(name)) this.#leave(name, session);
    const missing = [...wanted].filter((name) => !this.#others.has(name));
    for (const name of missing) this.#others.set(name, this.#sessionOf(name));
    if (wasAlone !== (this.#others.size === 0)) this.#own.lookAtLine();
    void eachLimited(missing, STARTS_IN_FLIGHT, (name) => this.#begin(name));
  }

  async #isInUse(name: string): Promise<boolean> {
    if (await this.#saysInUse(name)) return true;
    // A deletion that meets a task which came in the last moment is given up.
    const { root } = this.#settings;
    await this.#client.exists(namespaceRoot({ root, namespace: name }), { watch: this.#changed });
    return this.#saysInUse(name);
  }

  readonly #changed = (): void => this.#look();

  async #saysInUse(name: string): Promise<boolean> {
    try {
      return (await this.#store.read(name))?.record.phase === 'in_use';
    } catch (error) {
      // Nothing that can be read says that it is to go.
      if (error instanceof RecordError) return true;
      throw error;
    }
  }

  async #begin(name: string): Promise<void> {
    let session = this.#others.get(name);
    await this.#untilDone(async () => {
      // Deleted meanwhile, and perhaps made anew: then another looks after it.
      if (session === undefined || this.#others.get(name) !== session) return;
      try {
        await session.start();
      } catch (error) {
        await session.leave();
        if (this.#others.get(name) !== session) return;
        session = this.#sessionOf(name);
        this.#others.set(name, session);
        throw error;
      }
    });
  }

  #leave(name: string, session: MasterSession): void {
    this.#others.delete(name);
    // What is not taken back now goes with the namespace, or with the session.
    session.leave().catch((error: unknown) => {
      this.#settings.logger.debug({ namespace: name, reason: messageOf(error) }, 'cannot leave a namespace');
    });
  }

  #sessionOf(namespace: string): MasterSession {
    const { root, logger } = this.#settings;
    return new MasterSession({
      client: this.#client,
      access: this.#access,
      settings: { ...this.#settings, root: namespaceRoot({ root, namespace }), logger: naming(logger, namespace) },
      onRole: () => {},
      onRootChanged: () => this.#look(),
      namespace,
      equals: () => 'spread',
      inTurn: this.#inTurn,
    });
  }

  /** Each hand-over interrupts the work of a namespace for a moment: there is one at a time. */
  readonly #inTurn: InTurn = (work) => {
    const turn = this.#turns.then(() => (this.#isOver ? undefined : work()));
    this.#turns = turn.catch(() => undefined);
    return turn;
  };

  /** Tries until it succeeds, as long as the session lives. */
  async #untilDone(work: () => Promise<unknown>): Promise<void> {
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

/** A logger whose lines say which namespace they are about. */
function naming(logger: Logger, namespace: string): Logger {
  const passOn = (level: keyof Logger) => (facts: object, message: string) => {
    logger[level]({ namespace, ...facts }, message);
  };
  return { debug: passOn('debug'), info: passOn('info'), warn: passOn('warn'), error: passOn('error') };
}
