import { CheckedStore, eventually, type Holder, Holders, leftSince } from '@reeve/testkit';
import { SESSION_MS } from './proxied-client.ts';
import { type FinalCheckContext, ignoreInjectedFaults, pause, type RunContext, Workload } from './workload.ts';

/** An acquired lock, lease or leadership. */
export interface Held {
  readonly fence: number;
  /** An exclusive holder writes to the store. Shared holders only read it. */
  readonly share: 'exclusive' | 'shared';
  /** The resources covered, for locks that cover several. */
  readonly about?: readonly string[];
  /** Whether the recipe reports it as held. */
  holds(): boolean;
  /** Releases it. */
  end(): Promise<void>;
}

/** The timeout and abort signal of an acquire. */
export interface WaitOptions {
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
}

/** Acquires one kind of lock at a path. */
export type Acquire = (context: RunContext, path: string, waitOptions: WaitOptions) => Promise<Held>;

type Presence = Holder & Pick<Held, 'share' | 'about'>;

/** Rules for which holders may overlap. */
export const together = {
  one: (all: readonly Presence[]) => all.length <= 1,
  readersOrOneWriter: (all: readonly Presence[]) => all.length <= 1 || all.every(({ share }) => share === 'shared'),
  oneOfEach: (all: readonly Presence[]) => {
    const about = all.flatMap((one) => one.about ?? []);
    return new Set(about).size === about.length;
  },
  atMost: (count: number) => (all: readonly Presence[]) => all.length <= count,
};

/** Describes one kind of lock. */
export interface LockDescription {
  readonly invariant: string;
  readonly root: string;
  readonly ask: Acquire;
  readonly allowed: (all: readonly Presence[]) => boolean;
  /** `fenced` if a holder is exclusive, so that the store can reject stale fencing tokens. */
  readonly store: 'fenced' | 'none';
  /** The number of concurrent holders of the same kind. Default: 1. */
  readonly holdersMax?: number;
  /** Znodes below the root that are documented to remain. Default: none. */
  readonly retainedPaths?: readonly string[];
}

/** All clients contend for one lock. They sometimes give up, and sometimes hold it too long. */
export class ExclusionWorkload extends Workload {
  readonly #facts: LockDescription;
  readonly #holders: Holders<Presence>;
  readonly #store = new CheckedStore();

  constructor(facts: LockDescription) {
    super(facts);
    this.#facts = facts;
    this.#holders = new Holders(facts.allowed);
  }

  override get violations(): readonly string[] {
    return [...super.violations, ...this.#holders.violations, ...this.#store.violations];
  }

  override get operations(): number {
    return this.#holders.entered;
  }

  override get retainedPaths(): readonly string[] {
    return ['', ...(this.#facts.retainedPaths ?? [])].map((path) => this.root + path);
  }

  override async run(context: RunContext): Promise<void> {
    while (!context.over.aborted) {
      const held = await ignoreInjectedFaults(this.#ask(context, drawWaitOptions(context)));
      if (held !== undefined) await this.#use(context, held);
      await pause(context, 100);
    }
  }

  override async finish(context: RunContext): Promise<void> {
    const held = await this.#ask(context, { signal: context.over });
    this.#write(context, held);
    await held.end();
  }

  /** A client that gives up must leave nothing behind, even while another client holds the lock. */
  override async checkFinalState({ observer, rival, traces }: FinalCheckContext): Promise<void> {
    const { holdersMax = 1 } = this.#facts;
    const signal = AbortSignal.timeout(10_000);
    // A constant random value makes every client request the same kind of lock.
    const context = { name: 'witness', participants: 1, over: signal, random: () => 0.65 };
    const held: Held[] = [];
    while (held.length < holdersMax) held.push(await this.#ask({ ...context, client: observer }, { signal }));
    const before = await traces();
    const waited = await ignoreInjectedFaults(this.#ask({ ...context, client: rival }, { signal, timeoutMs: 300 }));
    if (waited !== undefined) this.recordViolation('a client acquired a lock that others hold');
    let left: readonly string[] = [];
    const nothing = async () => {
      left = leftSince(before, await traces());
      return left.length === 0;
    };
    await eventually(nothing, { what: 'nothing is left', deadlineMs: 3_000 }).catch(() => undefined);
    if (left.length > 0) this.recordViolation(`an abandoned wait leaves ${left}`);
    for (const one of held) await one.end();
  }

  async #ask(context: RunContext, waitOptions: WaitOptions): Promise<Held> {
    const { ask, root } = this.#facts;
    const held = await ask(context, root, waitOptions);
    this.#holders.enter({ ...held, name: context.name, believes: () => held.holds() });
    return held;
  }

  async #use(context: RunContext, held: Held): Promise<void> {
    if (held.share === 'shared') this.#store.read(held.fence);
    const written = this.#store.written;
    for (let uses = 1 + Math.floor(context.random() * 3); uses > 0 && held.holds(); uses -= 1) {
      this.#write(context, held);
      await pause(context, 60);
      await this.#retryUntilAcquired(context, held);
    }
    if (held.share === 'shared' && held.holds() && this.#store.written !== written) {
      this.recordViolation(`${context.name} reads with fence ${held.fence} during a write`);
    }
    if (context.random() < 0.05) {
      // Simulates a slow holder that ignores its lease. Only the fencing token stops it.
      await pause(context, 2 * SESSION_MS);
      if (held.share === 'exclusive') this.#store.write({ writer: context.name, fence: held.fence });
    }
    await held.end();
  }

  /** While disconnected, the holder keeps writing until it loses the lock or reconnects. */
  async #retryUntilAcquired(context: RunContext, held: Held): Promise<void> {
    while (context.client.state !== 'connected' && held.holds() && !context.over.aborted) {
      this.#write(context, held);
      await pause(context, 60);
    }
  }

  #write({ name }: RunContext, held: Held): void {
    if (this.#facts.store === 'none' || held.share === 'shared' || !held.holds()) return;
    if (this.#store.write({ writer: name, fence: held.fence }) === 'written') return;
    this.recordViolation(`${name} reports holding fence ${held.fence}, but another client has used a higher one`);
  }
}

/** Most clients wait indefinitely. Some time out or abort at a random point. */
function drawWaitOptions({ random, over }: RunContext): WaitOptions {
  const draw = random();
  if (draw < 0.4) return { signal: over };
  if (draw < 0.5) return { signal: over, timeoutMs: 0 };
  if (draw < 0.8) return { signal: over, timeoutMs: Math.floor(random() * 400) };
  return { signal: AbortSignal.any([over, AbortSignal.timeout(Math.floor(random() * 200))]) };
}
