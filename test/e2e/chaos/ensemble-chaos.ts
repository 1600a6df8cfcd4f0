import { setTimeout as sleep } from 'node:timers/promises';
import { invariant, type Random } from '@reeve/base';
import type { Ensemble, EnsembleMember, PeerNetwork } from '@reeve/testkit';
import { pick } from '../fleet.ts';

/** The target and the duration of ensemble faults. */
export interface EnsembleChaosOptions {
  /** It must have a breakable network. */
  readonly ensemble: Ensemble;
  readonly random: Random;
  readonly durationMs: number;
  /** The maximum duration of a fault. It should exceed the peer and session timeouts. */
  readonly faultMsMax: number;
}

interface Stage {
  readonly members: readonly EnsembleMember[];
  readonly network: PeerNetwork;
  readonly random: Random;
  /** Picks the leader half of the time, and a random member otherwise. */
  victim(): Promise<EnsembleMember>;
  /** Waits for the random duration of a fault. */
  linger(): Promise<void>;
}

/** Injects a fault, heals it, and returns its description. */
type Fault = (stage: Stage) => Promise<string>;

const kill: Fault = async ({ victim, linger }) => {
  const member = await victim();
  await member.kill();
  await linger();
  await member.start();
  return `killed ${member.name}`;
};

const killMost: Fault = async ({ members, random, linger }) => {
  const spared = pick(members, random);
  const killed = members.filter((member) => member !== spared);
  await Promise.all(killed.map((member) => member.kill()));
  await linger();
  await Promise.all(killed.map((member) => member.start()));
  return `killed all but ${spared.name}`;
};

const killAll: Fault = async ({ members }) => {
  await Promise.all(members.map((member) => member.kill()));
  await Promise.all(members.map((member) => member.start()));
  return 'killed everyone';
};

const restart: Fault = async ({ victim }) => {
  const member = await victim();
  await member.stop();
  await member.start();
  return `restarted ${member.name}`;
};

const pause: Fault = async ({ victim, linger }) => {
  const member = await victim();
  member.pause();
  await linger();
  member.resume();
  return `paused ${member.name}`;
};

const isolate: Fault = async ({ victim, network, linger }) => {
  const member = await victim();
  await network.isolate(member.id);
  await linger();
  return `isolated ${member.name}`;
};

const cut: Fault = async ({ members, random, network, linger }) => {
  const [one, other] = twoOf(members, random);
  await network.cut(one.id, other.id);
  await linger();
  return `cut ${one.name} from ${other.name}`;
};

const silence: Fault = async ({ victim, members, random, network, linger }) => {
  const member = await victim();
  const others = members.filter((other) => other !== member);
  const unheard = random() < 0.5;
  for (const other of others) {
    network.silence(unheard ? { from: member.id, to: other.id } : { from: other.id, to: member.id });
  }
  await linger();
  return `${member.name} ${unheard ? 'was not heard' : 'heard nothing'}`;
};

const delay: Fault = async ({ members, random, network, linger }) => {
  const [one, other] = twoOf(members, random);
  const delayMs = Math.round(random() * 200);
  network.delay(one.id, other.id, { delayMs });
  await linger();
  return `held back ${delayMs} ms between ${one.name} and ${other.name}`;
};

// Repeated entries set the weights.
const deeds: readonly Fault[] = [
  ...Array<Fault>(4).fill(kill),
  ...Array<Fault>(3).fill(pause),
  ...Array<Fault>(2).fill(isolate),
  ...Array<Fault>(2).fill(silence),
  ...[cut, delay, restart, killMost, killAll],
];

/** Injects member and network faults at random until the time is up, healing after each one. */
export async function injectEnsembleFaults(options: EnsembleChaosOptions): Promise<readonly string[]> {
  const { ensemble, random, durationMs, faultMsMax } = options;
  const { members, network } = ensemble;
  invariant(network !== undefined, 'the ensemble has a breakable network');
  const victim = async () => (random() < 0.5 ? ensemble.leader() : pick(members, random));
  // This sleep is the duration of the fault.
  const linger = () => sleep(random() * faultMsMax);
  const done: string[] = [];
  const start = Date.now();
  while (Date.now() - start < durationMs) {
    const at = ((Date.now() - start) / 1_000).toFixed(1);
    const deed = await pick(deeds, random)({ members, network, random, victim, linger });
    await network.heal();
    done.push(`${at} s: ${deed}`);
    await sleep(random() * 1_000);
  }
  await Promise.all(members.map((member) => member.serving()));
  return done;
}

function twoOf<T>(all: readonly T[], random: Random): readonly [T, T] {
  const one = pick(all, random);
  return [
    one,
    pick(
      all.filter((other) => other !== one),
      random,
    ),
  ];
}
