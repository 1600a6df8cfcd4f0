import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type Client, connect as openSession } from '@reeve/client';
import { connect, type Reeve } from '@reeve/sdk';
import {
  type EnsembleMember,
  eventually,
  fourLetterWord,
  type ReeveBuild,
  reeveCommand,
  seededRandom,
  TEST_SEED,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { faultsOf } from '../e2e/faults-of.ts';
import type { Member } from '../e2e/fleet.ts';
import { Cluster } from './cluster.ts';
import { DurableLoad } from './durable-load.ts';
import { exchange } from './exchange.ts';
import { FamilyLoad } from './family-load.ts';
import { HistoryProcess } from './history-process.ts';
import { type Finished, Load } from './load.ts';
import type { Step, UpgradeReport } from './report.ts';
import { orderlyFaultsOf } from './verdict.ts';

/** The two builds to upgrade between. */
export interface UpgradeOptions {
  readonly released: ReeveBuild;
  readonly today: ReeveBuild;
  /** With `durable`, the cluster also runs durable tasks, rate limits and history; with `families`, workflows too. */
  readonly features: 'basic' | 'durable' | 'families';
  /** Called at the start of each step. */
  readonly say: (line: string) => void;
}

const HANDLERS = { basic: '../../e2e/fixtures/ledger-handlers.mjs', durable: '../../upgrade/handlers.mjs' } as const;
/** The idle time after a step, so that delayed effects are attributed to that step. */
const REST_MS = 2_000;
const WHOLE_DEADLINE_MS = 60_000;
/** More than a leader keeps of its log in memory, so a member that misses it receives a snapshot. */
const farBehind = { writes: 24, data: Buffer.alloc(512 * 1024, 'far behind') } as const;

/** Upgrades a cluster under load, rolls it back, and then kills each process of a mixed-version cluster. */
export async function upgrade(options: UpgradeOptions): Promise<UpgradeReport> {
  const handlers = fileURLToPath(
    new URL(HANDLERS[options.features === 'basic' ? 'basic' : 'durable'], import.meta.url),
  );
  const cluster = await Cluster.start(options.released, handlers);
  const client = await openSession({ servers: cluster.connect });
  const today = await connect({ connect: cluster.connect });
  const programs = [today, await connectBy(options.released, cluster.connect)] as const;
  const run = new Upgrade({ ...options, cluster, client, programs, reader: today });
  const report = await run.run();
  await Promise.all([client.close(), cluster.close(), ...programs.map((program) => program.close())]);
  return report;
}

/** Connects with another build's SDK. */
async function connectBy({ directory }: ReeveBuild, servers: string): Promise<Reeve> {
  const module = pathToFileURL(join(directory, 'packages/scheduling/sdk/dist/index.js')).href;
  const sdk = (await import(module)) as { readonly connect: typeof connect };
  return sdk.connect({ connect: servers });
}

interface UpgradeContext extends UpgradeOptions {
  readonly cluster: Cluster;
  readonly client: Client;
  readonly reader: Reeve;
  readonly programs: readonly [today: Reeve, released: Reeve];
}

class Upgrade {
  readonly #context: UpgradeContext;
  readonly #steps: Step[] = [];
  readonly #directory = temporaryDirectory();
  readonly #tasks: Finished[] = [];
  readonly #faults: string[] = [];
  readonly #history: HistoryProcess | undefined;
  /** Incarnations of the masters and workers that were killed. */
  readonly #killed = new Set<string>();
  readonly #durableTaskIds: string[] = [];

  constructor(context: UpgradeContext) {
    this.#context = context;
    if (context.features !== 'basic') this.#history = new HistoryProcess(context.cluster.connect);
  }

  async run(): Promise<UpgradeReport> {
    const { released, cluster, client } = this.#context;
    const { cutShort } = cluster;
    await this.#history?.start(released);
    await this.#underLoad(
      (families) => this.#upgradeAndRollBack(families),
      (task) => orderlyFaultsOf(task, cutShort),
    );
    await this.#underLoad(() => this.#killMixed(), faultsOf);
    const taskIds = [...this.#tasks.map(({ taskId }) => taskId), ...this.#durableTaskIds];
    this.#faults.push(...((await this.#history?.finish(client, taskIds)) ?? []));
    return { steps: this.#steps, tasks: this.#tasks, cutShort, faults: this.#faults };
  }

  async #upgradeAndRollBack(families: FamilyLoad | undefined): Promise<void> {
    const { released, today, cluster, programs } = this.#context;
    const [, releasedProgram] = programs;
    const forReleasedWorkers = await this.#hold(families, programs);
    const forCurrentWorkers = await this.#hold(families, programs);
    await this.#failOver();
    await this.#exchange();
    await this.#replaceCoordinators(today);
    await this.#exchange();
    await this.#replaceMembers(await cluster.backupsFirst(), today);
    await this.#replaceHistory(today);
    await forReleasedWorkers(`families resume on workers of ${released.name}`);
    await this.#replaceMembers(cluster.workers, today);
    await forCurrentWorkers(`families resume on ${today.name} workers`);
    await this.#exchange();
    // A current client refuses to retry a family under released masters.
    const forRollback = await this.#hold(families, [releasedProgram]);
    await this.#replaceMembers(cluster.workers, released);
    await this.#replaceHistory(released);
    await this.#replaceMembers(await cluster.backupsFirst(), released);
    await this.#replaceCoordinators(released);
    await forRollback('families resume after the rollback');
  }

  /** Has the released client submit failing and waiting families. Returns a step in which each of `resumers` continues its share. */
  async #hold(families: FamilyLoad | undefined, resumers: readonly Reeve[]): Promise<(what: string) => Promise<void>> {
    if (families === undefined) return async () => {};
    const [, submitter] = this.#context.programs;
    const resumes = await Promise.all(resumers.map(() => families.hold(submitter)));
    return (what) =>
      this.#step(what, async () => {
        await Promise.all(resumes.map((resume, at) => resume(resumers[at] as Reeve)));
      });
  }

  /** Runs `act` under load, waits for all tasks, and checks each one. */
  async #underLoad(
    act: (families: FamilyLoad | undefined) => Promise<void>,
    judge: (task: Finished) => readonly string[],
  ): Promise<void> {
    const { programs, client, reader, cluster, features } = this.#context;
    const load = new Load({
      programs,
      directory: this.#directory,
      random: seededRandom(TEST_SEED + this.#tasks.length),
    });
    const shared = { programs, directory: this.#directory };
    const durable = features === 'basic' ? undefined : new DurableLoad(shared);
    const families = features === 'families' ? new FamilyLoad(shared) : undefined;
    await sleep(REST_MS);
    await act(families);
    // The gap of the last step ends with the next finished task, which must not belong to the next load.
    await sleep(REST_MS);
    this.#faults.push(...(await load.stop()));
    const wasInterrupted = (worker: string) => cluster.cutShort.has(worker) || this.#killed.has(worker);
    const others = [durable, families].filter((other) => other !== undefined);
    this.#faults.push(...(await Promise.all(others.map((other) => other.finish(reader, wasInterrupted)))).flat());
    this.#durableTaskIds.push(...others.flatMap(({ taskIds }) => taskIds));
    const { tasks, faults } = await load.finished(client, reader);
    this.#tasks.push(...tasks);
    this.#faults.push(...faults, ...tasks.flatMap(judge));
  }

  /** Shows what a failover of the release costs, for comparison with the other steps. */
  async #failOver(): Promise<void> {
    const { cluster, released } = this.#context;
    const leader = await cluster.ensemble.leader();
    await this.#step(`kill -9 of ${leader.name}, which leads`, async () => {
      await leader.kill();
      await sleep(REST_MS);
      await leader.start();
    });
    const primary = await cluster.primary();
    await this.#step(`kill -9 of ${primary.name}, the primary`, async () => {
      await primary.kill();
      await cluster.primary(primary);
      primary.start(released);
      await primary.ready();
    });
  }

  async #replaceMembers(members: readonly Member[], build: ReeveBuild): Promise<void> {
    for (const member of members) await this.#replaceMember(member, build);
  }

  async #replaceHistory(build: ReeveBuild): Promise<void> {
    const history = this.#history;
    if (history === undefined) return;
    await this.#step(`history becomes ${build.name}`, () => history.start(build));
  }

  async #replaceCoordinators(build: ReeveBuild): Promise<void> {
    const { cluster } = this.#context;
    const [first, ...others] = await cluster.coordinators();
    await this.#replaceFarBehind(first as EnsembleMember, build);
    for (const member of others) await this.#replaceCoordinator(member, build);
  }

  /** Makes a member fall so far behind that it installs a snapshot from a leader of the other build. */
  async #replaceFarBehind(member: EnsembleMember, build: ReeveBuild): Promise<void> {
    const { cluster, client } = this.#context;
    const leader = await cluster.ensemble.leader();
    const before = await snapshotsSentBy(leader);
    await this.#replaceCoordinator(member, build, async () => {
      const path = `/far-behind-${build.name}`;
      await client.create(path, null);
      for (let writes = 0; writes < farBehind.writes; writes += 1) await client.setData(path, farBehind.data);
    });
    const sent = await snapshotsSentBy(leader);
    if (sent === before) this.#faults.push(`${member.name} was to take a snapshot from ${leader.name}, and did not`);
  }

  #replaceCoordinator(member: EnsembleMember, build: ReeveBuild, meanwhile?: () => Promise<void>): Promise<void> {
    return this.#step(`${member.name} becomes ${build.name}`, () =>
      this.#context.cluster.replaceCoordinator(member, build, meanwhile),
    );
  }

  #replaceMember(member: Member, build: ReeveBuild): Promise<void> {
    return this.#step(`${member.name} becomes ${build.name}`, () => this.#context.cluster.replaceMember(member, build));
  }

  /** Kills each process in turn, in a cluster with one current coordinator, master and worker among released ones. */
  async #killMixed(): Promise<void> {
    const { cluster, today, released } = this.#context;
    const [coordinator] = await cluster.coordinators();
    const [master] = cluster.masters;
    const [worker] = cluster.workers;
    await this.#replaceCoordinator(coordinator as EnsembleMember, today);
    await this.#replaceMember(master as Member, today);
    await this.#replaceMember(worker as Member, today);
    for (const member of cluster.ensemble.members) {
      await this.#step(`kill -9 of ${member.name}`, async () => {
        await member.kill();
        await member.start();
      });
    }
    for (const member of [...cluster.masters, ...cluster.workers]) {
      const build = member === master || member === worker ? today : released;
      await this.#step(`kill -9 of ${member.name}`, async () => {
        this.#killed.add(member.incarnation);
        await member.kill();
        member.start(build);
        await member.ready();
      });
    }
  }

  /** Runs a step. The step includes the idle time after it. */
  async #step(what: string, act: () => Promise<void>): Promise<void> {
    this.#context.say(what);
    const { masters } = this.#context.cluster;
    const before = masters.map(({ givenUp }) => givenUp);
    const fromMs = Date.now();
    await act();
    await this.#untilHealthy();
    await sleep(REST_MS);
    const mastersGone = masters.filter(({ givenUp }, at) => givenUp !== before[at]).map(({ name }) => name);
    this.#steps.push({ what, fromMs, toMs: Date.now(), mastersGone });
  }

  /** Waits until the ensemble is healthy, as an operator would, using either build's command. */
  async #untilHealthy(): Promise<void> {
    const { cluster, released, today } = this.#context;
    const build = this.#steps.length % 2 === 0 ? released : today;
    const isWhole = async () => {
      const asked = new TestProcess(reeveCommand(['coordinator', 'status', '-c', cluster.connect], build), {});
      return (await asked.exited).code === 0;
    };
    await eventually(isWhole, { what: `${build.name} reports a healthy ensemble`, deadlineMs: WHOLE_DEADLINE_MS });
  }

  async #exchange(): Promise<void> {
    const { cluster, released, today } = this.#context;
    const dataDirectory = (await cluster.ensemble.leader()).dataDirectory;
    const place = { connect: cluster.connect, dataDirectory, directory: this.#directory };
    this.#faults.push(...(await exchange({ released, today, ...place })));
  }
}

async function snapshotsSentBy({ port }: EnsembleMember): Promise<string | undefined> {
  return /^zk_snap_count\t(\d+)$/m.exec(await fourLetterWord(port, 'mntr'))?.[1];
}
