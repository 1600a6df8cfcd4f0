import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import type { Random } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { runWorker } from '@reeve/library';
import { connect, handler, type Reeve } from '@reeve/sdk';
import {
  atTestEnd,
  type Ensemble,
  type EnsembleMember,
  eventually,
  fourLetterWord,
  seededRandom,
  startFaultProxy,
  startReeveEnsemble,
  TEST_SEED,
} from '@reeve/testkit';
import { Member } from '../fleet.ts';
import { runReeve } from './run-reeve.ts';

const PAYLOAD_BYTES = 200_000;
const BACKLOG_TASKS = Number(process.env.SLOW_LINK_TASKS ?? 600);
const PRODUCERS = 3;
const BURST = 20;
/** The bandwidths between members change among these. Masters always have the last. */
const BYTES_PER_SECOND = [1_000_000, 2_500_000, 10_000_000, 5_000_000] as const;
const PAUSE_MS = 1_500;
const PATIENCE = { timeoutMs: 300_000 } as const;

const digestOf = (text: string): string => createHash('sha1').update(text).digest('hex');
const measure = handler({ name: 'measure', run: digestOf });
const pick = <T>(items: readonly T[], random: Random): T => items[Math.floor(random() * items.length)] as T;

/** Tasks of one namespace, each with its own payload. */
class Load {
  readonly reeve: Reeve;
  readonly #expected = new Map<string, string>();

  constructor(reeve: Reeve) {
    this.reeve = reeve;
    atTestEnd(() => reeve.close());
  }

  async submit(bytes: number): Promise<string> {
    const payload = Buffer.alloc(bytes, crypto.randomUUID()).toString();
    const { taskId: id } = await this.reeve.submit(measure, payload, PATIENCE);
    this.#expected.set(id, digestOf(payload));
    return id;
  }

  /** Returns the tasks whose handler did not see the payload that was submitted. */
  async findWrong(): Promise<readonly string[]> {
    const results = [...this.#expected].map(async ([id, digest]) =>
      (await this.reeve.task(id).result(PATIENCE)) === digest ? [] : [id],
    );
    return (await Promise.all(results)).flat();
  }
}

/** Changes the bandwidth, and pauses or restarts one member at a time, until `signal` fires. */
async function disturb(ensemble: Ensemble, random: Random, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    ensemble.network?.throttle(pick(BYTES_PER_SECOND, random));
    const member: EnsembleMember = pick(ensemble.members, random);
    if (random() < 0.15) {
      await member.stop(30_000);
      ensemble.network?.throttle(BYTES_PER_SECOND[2]);
      await member.start();
    } else {
      member.pause();
      await sleep(PAUSE_MS);
      member.resume();
    }
    await sleep(random() * 2 * PAUSE_MS);
  }
}

async function startMaster(name: string, ensemble: Ensemble): Promise<Member> {
  const proxies = await Promise.all(ensemble.members.map(({ port }) => startFaultProxy(port)));
  for (const proxy of proxies) proxy.throttle(BYTES_PER_SECOND[3]);
  const master = new Member('master', name, ['--connect', proxies.map(({ address }) => address).join()]);
  master.start();
  await master.ready();
  return master;
}

async function startWorker(ensemble: Ensemble, namespace: string): Promise<void> {
  const worker = await runWorker({ connect: ensemble.connect, namespace, handlers: { measure } });
  atTestEnd(() => worker.drain());
}

test('on slow links with pauses and payloads of 200 KB, every task runs intact and the replicas agree', async () => {
  const random = seededRandom(TEST_SEED);
  const ensemble = await startReeveEnsemble({ tickMs: 2_000, network: 'breakable' });
  const first = await startMaster('first', ensemble);
  expect(await runReeve(ensemble.connect, 'namespaces', 'create', 'bulk')).toMatchObject({ code: 0 });
  const open = async (namespace: string) => new Load(await connect({ connect: ensemble.connect, namespace }));
  const small = await open('default');
  const producers = await Promise.all(Array.from({ length: PRODUCERS }, () => open('bulk')));
  await startWorker(ensemble, 'default');

  const flooded = new AbortController();
  const flood = Promise.all(
    producers.map(async (producer) => {
      for (let submitted = 0; submitted < BACKLOG_TASKS / PRODUCERS; submitted += BURST) {
        await Promise.all(Array.from({ length: BURST }, () => producer.submit(PAYLOAD_BYTES)));
      }
    }),
  ).finally(() => flooded.abort());
  const trickle = async () => {
    while (!flooded.signal.aborted) await small.submit(1 + Math.floor(random() * 100));
  };
  await Promise.all([flood, trickle(), disturb(ensemble, random, flooded.signal)]);
  expect(await runReeve(ensemble.connect, 'coordinator', 'status', '--wait', '3m')).toMatchObject({ code: 0 });

  // The next primary has to read the whole backlog over its slow link, and must not lose its session over that.
  await first.kill();
  const second = await startMaster('second', ensemble);
  await small.submit(10);
  expect(await small.findWrong()).toEqual([]);
  await startWorker(ensemble, 'bulk');
  for (const producer of producers) expect(await producer.findWrong()).toEqual([]);
  expect(second.output).not.toMatch(/primary_ended/);

  const compared = await runReeve(ensemble.connect, 'coordinator', 'compare');
  expect(compared).toEqual({ code: 0, text: expect.stringMatching(/^same: all 3 /) });
  for (const { port } of ensemble.members) {
    const metrics = await eventually(() => fourLetterWord(port, 'mntr'), { what: 'a member reports its metrics' });
    expect(metrics).toContain('reeve_coordinator_invalid_frames\t0\n');
  }
}, 900_000);
