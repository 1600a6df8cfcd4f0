import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Reeve, TaskStatus } from '@reeve/sdk';
import { findStepFaults, readEffects, type WasInterrupted } from './effects.ts';

const ROUND_MS = 3_000;
/** Each order is approved this many rounds after its submit, by then usually while it is suspended. */
const APPROVAL_ROUNDS = 3;
const SERIAL_KEYS = 5;
const FINISH_DEADLINE_MS = 120_000;
const ORDER_RESULT = ['reserve', 'charge', 'packed', 'approved', 'ship'];
const ORDER_STEPS = ['reserve', 'charge', 'ship'];
const METERED = { tasksPerRound: 5, perSecond: 2, burst: 1 } as const;
/** Allows for the rounding of the token bucket, and for clocks that are read in different processes. */
const RATE_TOLERANCE_MS = 100;

export interface DurableLoadOptions {
  /** The clients, which submit in turn. */
  readonly programs: readonly Reeve[];
  /** The directory where steps record their effects. */
  readonly directory: string;
}

interface Round {
  readonly submittedAt: number;
  readonly orders: readonly string[];
  readonly metered: readonly string[];
}

/** Submits durable and rate-limited tasks at a fixed rate. Releases from 1.1 on can run them. */
export class DurableLoad {
  readonly #options: DurableLoadOptions;
  readonly #rounds: Round[] = [];
  readonly #faults: string[] = [];
  readonly #sending: Promise<void>;
  #isRunning = true;

  constructor(options: DurableLoadOptions) {
    this.#options = options;
    this.#sending = this.#run().catch((error) => void this.#faults.push(`the durable load failed: ${error}`));
  }

  get taskIds(): readonly string[] {
    return this.#rounds.flatMap(({ orders, metered }) => [...orders, ...metered]);
  }

  /** Stops submitting, waits for every task, and returns the violations. */
  async finish(reader: Reeve, wasInterrupted: WasInterrupted): Promise<readonly string[]> {
    this.#isRunning = false;
    await this.#sending;
    const finished = (taskId: string) => reader.task(taskId).finished({ timeoutMs: FINISH_DEADLINE_MS });
    const faults = [...this.#faults];
    for (const { submittedAt, orders, metered } of this.#rounds) {
      faults.push(...findRateFaults(await Promise.all(metered.map(finished)), submittedAt));
      for (const taskId of orders) {
        const status = await finished(taskId);
        if (!isDeepStrictEqual(status.result, ORDER_RESULT)) faults.push(`order ${taskId}: ${JSON.stringify(status)}`);
      }
    }
    const effects = readEffects(this.#options.directory);
    const orders = this.#rounds.flatMap((round) => round.orders);
    const findFaults = (taskId: string) => findStepFaults({ taskId, names: ORDER_STEPS }, effects, wasInterrupted);
    return [...faults, ...orders.flatMap(findFaults)];
  }

  async #run(): Promise<void> {
    const { programs } = this.#options;
    const programOf = (round: number) => programs[round % programs.length] as Reeve;
    await programOf(0).rates.set({ handler: 'metered' }, `${METERED.perSecond}/s`, { burst: METERED.burst });
    let approved = 0;
    const approveUpTo = async (rounds: number) => {
      for (; approved < rounds; approved += 1) {
        for (const taskId of this.#rounds[approved]?.orders ?? []) {
          await programOf(approved + 1)
            .task(taskId)
            .sendSignal('approve', 'approved');
        }
      }
    };
    while (this.#isRunning) {
      this.#rounds.push(await this.#submit(programOf(this.#rounds.length)));
      await approveUpTo(this.#rounds.length - APPROVAL_ROUNDS);
      // This sleep sets the rate of the load.
      await sleep(ROUND_MS);
    }
    await approveUpTo(this.#rounds.length);
  }

  async #submit(program: Reeve): Promise<Round> {
    const submittedAt = Date.now();
    const order = { handler: 'order', payload: { directory: this.#options.directory }, retries: 10, backoffMs: 50 };
    const keys = [`serial:customer-${this.#rounds.length % SERIAL_KEYS}`];
    const metered = Array.from({ length: METERED.tasksPerRound }, () => ({ handler: 'metered', retries: 10 }));
    const ids = (await program.submitAll([order, { ...order, keys }, ...metered])).map(({ taskId }) => taskId);
    return { submittedAt, orders: ids.slice(0, 2), metered: ids.slice(2) };
  }
}

/** Checks tasks that were submitted together against their rate limit. A slow machine cannot cause a violation. */
export function findRateFaults(statuses: readonly TaskStatus[], submittedAt: number): readonly string[] {
  const failed = statuses.filter(({ outcome }) => outcome !== 'succeeded');
  if (failed.length > 0) return failed.map((status) => `a rate-limited task failed: ${JSON.stringify(status)}`);
  const delaysMs = statuses.map(({ result }) => Number(result) - submittedAt).sort((a, b) => a - b);
  const toEarliestMs = (index: number) => ((index + 1 - METERED.burst) * 1_000) / METERED.perSecond;
  const isEarly = delaysMs.some((delayMs, index) => delayMs + RATE_TOLERANCE_MS < toEarliestMs(index));
  return isEarly ? [`tasks exceeded their rate limit: they started after ${delaysMs.join(', ')} ms`] : [];
}
