import { setTimeout as sleep } from 'node:timers/promises';
import { ignoreCodes, type Random } from '@reeve/base';
import { type Engine, type Ensemble, seededRandom } from '@reeve/testkit';
import { type Member, pick } from '../fleet.ts';
import { injectEnsembleFaults } from './ensemble-chaos.ts';

/** The coordination service under a cluster, with the faults that can be injected into it. */
export interface Backend {
  /** A connect string. */
  readonly address: string;
  /** Faults of the service. They are drawn from the same pool as those of the masters and workers. */
  readonly deeds: readonly Fault[];
  /** Injects faults in the background until the time is up, and returns their descriptions. */
  injectInBackground(options: Pick<ChaosOptions, 'random' | 'durationMs'>): Promise<readonly string[]>;
  stop(): Promise<void>;
}

/** The targets and the duration of a chaos run. */
export interface ChaosOptions {
  readonly backend: Backend;
  readonly members: readonly Member[];
  readonly random: Random;
  readonly durationMs: number;
  /** The cluster's session timeout. Pauses are both shorter and longer than it. */
  readonly sessionTimeoutMs: number;
}

/** Injects a fault, heals it, and returns its description. */
type Fault = (options: ChaosOptions) => Promise<string>;

async function killMember({ members, random }: ChaosOptions): Promise<string> {
  const member = pick(members, random);
  await member.kill();
  await sleep(random() * 1_500);
  member.start();
  return `killed ${member.name}`;
}

async function pauseMember({ members, random, sessionTimeoutMs }: ChaosOptions): Promise<string> {
  const member = pick(members, random);
  const pauseMs = random() * 2 * sessionTimeoutMs;
  member.pause();
  await sleep(pauseMs);
  member.resume();
  return `paused ${member.name} for ${Math.round(pauseMs)} ms`;
}

const RUNNER = 'process of handlers';

async function killRunner({ members, random }: ChaosOptions): Promise<string> {
  const workers = members.filter(({ role }) => role === 'worker');
  return killHelper(pick(workers, random), { program: 'handlers-main', name: RUNNER, random });
}

async function killWatcher({ members, random }: ChaosOptions): Promise<string> {
  return killHelper(pick(members, random), { program: 'crash-watcher', name: 'watcher', random });
}

function killHelper(member: Member, helper: { program: string; name: string; random: Random }): string {
  const pids = member.helpers(helper.program);
  if (pids.length === 0) return `found no ${helper.name} of ${member.name}`;
  try {
    process.kill(pick(pids, helper.random), 'SIGKILL');
  } catch (error) {
    // Another fault may have ended it since it was listed.
    ignoreCodes('ESRCH')(error);
    return `found no ${helper.name} of ${member.name}`;
  }
  return `killed a ${helper.name} of ${member.name}`;
}

/** Faults for the child processes of masters and workers. Use them only with handlers that may run again. */
export const childProcessFaults: readonly Fault[] = [
  ...Array<Fault>(10).fill(killRunner),
  ...Array<Fault>(4).fill(killWatcher),
];

/** Counts the killed runner processes in a list of fault descriptions. */
export function killedRunners(deeds: readonly string[]): number {
  return deeds.filter((deed) => deed.includes(` killed a ${RUNNER}`)).length;
}

/** A single server, which is also killed and restarted. */
export function onEngine(engine: Engine): Backend {
  return {
    address: engine.address,
    deeds: [
      async ({ random }) => {
        await engine.kill();
        await sleep(random() * 1_000);
        await engine.start();
        return `killed ${engine.name}`;
      },
      async ({ random }) => {
        await engine.stop();
        await sleep(random() * 500);
        await engine.start();
        return `restarted ${engine.name}`;
      },
    ],
    injectInBackground: async () => [],
    stop: () => engine.stop(),
  };
}

/** An ensemble with a breakable network, which is under faults the whole time. */
export function onEnsemble(ensemble: Ensemble, faultMsMax: number): Backend {
  return {
    address: ensemble.connect,
    deeds: [],
    injectInBackground: ({ random, durationMs }) => injectEnsembleFaults({ ensemble, random, durationMs, faultMsMax }),
    stop: () => ensemble.stop(),
  };
}

// Repeated entries set the weights.
const memberFaults: readonly Fault[] = [...Array<Fault>(4).fill(killMember), ...Array<Fault>(4).fill(pauseMember)];

/**
 * Kills, pauses and restarts processes at random until the time is up, then restores them all. Returns the faults in
 * order.
 */
export async function injectClusterFaults(options: ChaosOptions): Promise<readonly string[]> {
  const done: string[] = [];
  const { backend, random, durationMs } = options;
  const backgroundFaults = backend.injectInBackground({
    random: seededRandom(Math.floor(random() * 2 ** 31)),
    durationMs,
  });
  const deeds = [...memberFaults, ...backend.deeds];
  const end = Date.now() + durationMs;
  while (Date.now() < end) {
    // This sleep sets the rate of the faults.
    await sleep(200 + random() * 1_300);
    const startedAt = new Date().toISOString();
    done.push(`${startedAt} ${await pick(deeds, random)(options)}`);
  }
  return [...done, ...(await backgroundFaults)];
}
