import { silent } from '@reeve/base';
import { connect, type Reeve, runWorker } from '@reeve/library';
import { runMaster } from '@reeve/master';
import { type Stream, type StreamEnd, World } from '@reeve/simulator';
import { runUntil } from '../runtime/event-loop.ts';
import { SimProcess } from '../runtime/process.ts';
import { SimulationError } from '../simulation-error.ts';
import { type Counts, FIGURES, Meter, type ProcessName } from './meter.ts';
import { createHandlers, type Scenario } from './scenarios.ts';

const SETUP = {
  ...{ seed: 1, lastsMs: 0, participants: 1, observers: 0, clients: 0, syncMs: 1 },
  ...{ counterRollAt: 2 ** 31, recentEntriesMax: 1_000, learnerBacklogBytesMax: 1e7 },
};
const PROCESSES: readonly ProcessName[] = ['master', 'worker', 'client'];
const FIRST_PLACE = 1_001;
const CONNECTION = { connect: '10.0.0.1:1', logger: silent };
const CONCURRENCY = 100;
/** Virtual time after a call, in which its tasks finish and deferred writes happen. */
const SETTLE_MS = 6_000;

/** Runs a scenario on a new cluster, and returns its counts per task. */
export async function measure(scenario: Scenario, trace?: (line: string) => void): Promise<Counts> {
  const { count, hasParent } = scenario;
  const cluster = new MeteredCluster();
  await cluster.start();
  // The first tasks pay for watches, caches and the slot grant that all later ones share.
  for (let round = 0; round < 3; round += 1) await cluster.run(scenario, Math.min(count, 20));
  const parent = hasParent ? await cluster.run(scenario, count) : undefined;
  cluster.meter.trace = trace;
  const total = await cluster.run(scenario, hasParent ? 2 * count : count);
  return mapCounts((figure) => (total[figure] - (parent?.[figure] ?? 0)) / count);
}

function mapCounts(toValue: (figure: keyof Counts) => number): Counts {
  return Object.fromEntries(FIGURES.map((figure) => [figure, toValue(figure)])) as Counts;
}

/** One coordinator, master, worker and client. All delays are constant, so one more request does not reshuffle the batches. */
class MeteredCluster extends World {
  readonly meter: Meter;
  #client: { readonly process: SimProcess; readonly reeve: Reeve } | undefined;
  #calls = 0;

  constructor(meter = new Meter()) {
    super(SETUP, { delays: 'constant', onCommit: (txn) => meter.commit(txn, this.timeline.nowMs) });
    this.meter = meter;
  }

  override connect(end: StreamEnd, id: number): Stream | undefined {
    const tap = this.meter.tap(PROCESSES[end.place - FIRST_PLACE] as ProcessName);
    const take = (bytes: Buffer) => {
      tap.received(bytes);
      end.take(bytes);
    };
    const stream = super.connect({ ...end, take }, id);
    if (stream === undefined) return undefined;
    const send = (bytes: Buffer) => {
      tap.sent(bytes);
      stream.send(bytes);
    };
    return { ...stream, send };
  }

  async start(): Promise<void> {
    const handlers = createHandlers(() => {
      this.#calls += 1;
    });
    this.passUntil(() => this.leader !== undefined, SETTLE_MS);
    await this.#settle(this.#spawn('master'), () => runMaster(CONNECTION));
    await this.#settle(this.#spawn('worker'), () =>
      runWorker({ ...CONNECTION, handlers, concurrency: CONCURRENCY, signals: [] }),
    );
    const process = this.#spawn('client');
    this.#client = { process, reeve: await this.#settle(process, () => connect(CONNECTION)) };
  }

  /** Returns the total counts of `count` tasks. */
  async run(scenario: Scenario, count: number): Promise<Counts> {
    if (this.#client === undefined) throw new SimulationError('simulator_failed', 'The cluster has not started.');
    const { process, reeve } = this.#client;
    const before = this.meter.read();
    this.#calls = 0;
    await this.#settle(process, () => scenario.run(reeve, count));
    const expected = count * scenario.calls;
    if (this.#calls !== expected)
      throw new SimulationError('simulator_failed', `Expected ${expected} handler calls; got ${this.#calls}.`);
    const after = this.meter.read();
    return mapCounts((figure) => after[figure] - before[figure]);
  }

  #spawn(name: ProcessName): SimProcess {
    return new SimProcess({ world: this, name, place: FIRST_PLACE + PROCESSES.indexOf(name), clockSkewMs: 0 });
  }

  /** Calls `act` in a process, lets `SETTLE_MS` pass, and returns its result. */
  async #settle<T>(process: SimProcess, act: () => Promise<T>): Promise<T> {
    let outcome: PromiseSettledResult<T> | undefined;
    process.after(0, async () => {
      [outcome] = await Promise.allSettled([act()]);
    });
    const result = await runUntil(this, () => false, SETTLE_MS);
    if (outcome?.status === 'rejected') throw outcome.reason;
    const problem = this.violations[0]?.message ?? (result === 'busy-loop' ? 'a busy loop' : undefined);
    if (outcome !== undefined && problem === undefined) return outcome.value;
    throw new SimulationError('simulator_failed', `The ${process.name} failed: ${problem ?? 'its call hangs'}.`);
  }
}
