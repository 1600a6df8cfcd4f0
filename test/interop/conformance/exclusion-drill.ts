import { CheckedStore, eventually, type Holder, Holders, leftSince } from '@reeve/testkit';
import { Drill, type FinalCheckContext, pause, type Turn, unlessStorm } from './drill.ts';
import { SESSION_MS } from './party.ts';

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
export type Acquire = (turn: Turn, path: string, waitOptions: WaitOptions) => Promise<Held>;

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
  readonly claim: string;
  readonly root: string;
  readonly ask: Acquire;
  readonly allowed: (all: readonly Presence[]) => boolean;
  /** `fenced` if a holder is exclusive, so that the store can reject stale fencing tokens. */
  readonly store: 'fenced' | 'none';
  /** The number of concurrent holders of the same kind. Default: 1. */
  readonly seats?: number;
  /** Znodes below the root that are documented to remain. Default: none. */
  readonly keeps?: readonly string[];
}

/** All clients contend for one lock. They sometimes give up, and sometimes hold it too long. */
export class ExclusionDrill extends Drill {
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

  override get deeds(): number {
    return this.#holders.entered;
  }

  override get keeps(): readonly string[] {
    return ['', ...(this.#facts.keeps ?? [])].map((path) => this.root + path);
  }

  override async play(turn: Turn): Promise<void> {
    while (!turn.over.aborted) {
      const held = await unlessStorm(this.#ask(turn, drawWaitOptions(turn)));
      if (held !== undefined) await this.#use(turn, held);
      await pause(turn, 100);
    }
  }

  override async finish(turn: Turn): Promise<void> {
    const held = await this.#ask(turn, { signal: turn.over });
    this.#write(turn, held);
    await held.end();
  }

  /** A client that gives up must leave nothing behind, even while another client holds the lock. */
  override async judge({ witness, rival, traces }: FinalCheckContext): Promise<void> {
    const { seats = 1 } = this.#facts;
    const signal = AbortSignal.timeout(10_000);
    // A constant random value makes every client request the same kind of lock.
    const turn = { name: 'witness', parties: 1, over: signal, random: () => 0.65 };
    const held: Held[] = [];
    while (held.length < seats) held.push(await this.#ask({ ...turn, client: witness }, { signal }));
    const before = await traces();
    const waited = await unlessStorm(this.#ask({ ...turn, client: rival }, { signal, timeoutMs: 300 }));
    if (waited !== undefined) this.violated('somebody got what others hold');
    let left: readonly string[] = [];
    const nothing = async () => {
      left = leftSince(before, await traces());
      return left.length === 0;
    };
    await eventually(nothing, { what: 'nothing is left', deadlineMs: 3_000 }).catch(() => undefined);
    if (left.length > 0) this.violated(`who gives up waiting leaves ${left}`);
    for (const one of held) await one.end();
  }

  async #ask(turn: Turn, waitOptions: WaitOptions): Promise<Held> {
    const { ask, root } = this.#facts;
    const held = await ask(turn, root, waitOptions);
    this.#holders.enter({ ...held, name: turn.name, believes: () => held.holds() });
    return held;
  }

  async #use(turn: Turn, held: Held): Promise<void> {
    const written = this.#store.written;
    for (let uses = 1 + Math.floor(turn.random() * 3); uses > 0 && held.holds(); uses -= 1) {
      this.#write(turn, held);
      await pause(turn, 60);
      await this.#insist(turn, held);
    }
    if (held.share === 'shared' && held.holds() && this.#store.written !== written) {
      this.violated(`${turn.name} reads with fence ${held.fence} while somebody writes`);
    }
    if (turn.random() < 0.05) {
      // Simulates a slow holder that ignores its lease. Only the fencing token stops it.
      await pause(turn, 2 * SESSION_MS);
      if (held.share === 'exclusive') this.#store.write({ writer: turn.name, fence: held.fence });
    }
    await held.end();
  }

  /** While disconnected, the holder keeps writing until it loses the lock or reconnects. */
  async #insist(turn: Turn, held: Held): Promise<void> {
    while (turn.client.state !== 'connected' && held.holds() && !turn.over.aborted) {
      this.#write(turn, held);
      await pause(turn, 60);
    }
  }

  #write({ name }: Turn, held: Held): void {
    if (this.#facts.store === 'none' || held.share === 'shared' || !held.holds()) return;
    if (this.#store.write({ writer: name, fence: held.fence }) === 'written') return;
    this.violated(`${name} believes to hold with fence ${held.fence}, but somebody has written with a higher one`);
  }
}

/** Most clients wait indefinitely. Some time out or abort at a random point. */
function drawWaitOptions({ random, over }: Turn): WaitOptions {
  const draw = random();
  if (draw < 0.4) return { signal: over };
  if (draw < 0.5) return { signal: over, timeoutMs: 0 };
  if (draw < 0.8) return { signal: over, timeoutMs: Math.floor(random() * 400) };
  return { signal: AbortSignal.any([over, AbortSignal.timeout(Math.floor(random() * 200))]) };
}
