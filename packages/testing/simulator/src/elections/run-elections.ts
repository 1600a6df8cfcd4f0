import { Chance } from '../chance.ts';
import { CLIENT_TIMEOUT_MS } from '../client.ts';
import { planOfSeed } from '../plan-of-seed.ts';
import { mend, play } from '../run.ts';
import type { Violation } from '../violation.ts';
import { World, type WorldOptions } from '../world.ts';
import { type AcceptedWrite, type Habit, SETTLED_MS, SimulatedMaster } from './simulated-master.ts';

/** Which elections are played. */
export interface Elections {
  readonly seed: number;
  readonly masters: number;
  readonly namespaces: number;
  readonly habit?: Habit;
}

/** What they came to. */
export interface ElectionsResult {
  readonly violations: readonly Violation[];
  readonly virtualMs: number;
  /** Writes that were accepted, and terms in which there were some: whether the run was worth something. */
  readonly writes: number;
  readonly terms: number;
}

/** How often something happens to a master, milliseconds. */
const MISHAP_EVERY_MS = 2_500;
/** Clocks of members may differ by so much: a master seems to have stood for a shorter time. */
const CLOCKS_MS_MAX = 40_000;
/** When nothing fails any more, the lines are in order after so long, and stay so. */
const ORDER_MS = CLIENT_TIMEOUT_MS * 3 + SETTLED_MS * 10 + CLOCKS_MS_MAX;
const REST_MS = 5_000;

/** Masters in a cluster whose members fail as in any run. */
class Election {
  readonly world: World;
  readonly masters: SimulatedMaster[] = [];
  readonly writes: AcceptedWrite[] = [];
  readonly namespaces: readonly string[];
  readonly #elections: Elections;
  readonly #chance: Chance;

  constructor(world: World, elections: Elections) {
    this.world = world;
    this.#elections = elections;
    this.#chance = new Chance(elections.seed, 'masters');
    this.namespaces = Array.from({ length: elections.namespaces }, (_, at) => `team${at + 1}`);
    for (let number = 1; number <= elections.masters; number += 1) {
      this.#start(`m${number}`, this.#chance.one([1, 1, 2, 3]));
    }
  }

  /** From time to time one dies and comes back, or stands still until others lead. */
  trouble(untilMs: number): void {
    const chance = this.#chance;
    this.world.timeline.after(chance.wait(MISHAP_EVERY_MS), () => {
      if (this.world.timeline.nowMs > untilMs) return;
      this.trouble(untilMs);
      const living = this.masters.filter(({ isAlive }) => isAlive);
      if (living.length === 0) return;
      const master = chance.one(living);
      if (chance.happens(0.5)) master.freeze(chance.wait(CLIENT_TIMEOUT_MS * 2));
      else {
        master.die();
        this.world.timeline.after(chance.wait(CLIENT_TIMEOUT_MS), () => this.#start(master.masterId, master.rank));
      }
    });
  }

  #start(masterId: string, rank: number): void {
    const { world, namespaces, writes } = this;
    const name = `${masterId}.${this.masters.length + 1}`;
    this.masters.push(
      new SimulatedMaster({
        masterId,
        rank,
        habit: this.#elections.habit ?? 'sound',
        namespaces,
        client: world.addClient(name),
        timeline: world.timeline,
        chance: new Chance(this.#elections.seed, name),
        wrote: (write) => void writes.push(write),
      }),
    );
  }
}

/** Plays elections of many namespaces while masters and members fail, makes everything well, and checks what was promised. */
export function runElections(elections: Elections, options: WorldOptions = {}): ElectionsResult {
  const plan = planOfSeed(elections.seed);
  const world = new World(plan.setup, options);
  const election = new Election(world, elections);
  election.trouble(plan.setup.lastsMs);
  play(world, plan, options);
  mend(world);
  world.pass(ORDER_MS);
  const settledAt = election.writes.length;
  world.pass(REST_MS);
  checkFence(election);
  for (const namespace of election.namespaces) checkOrder(election, namespace, settledAt);
  const { violations, timeline } = world;
  const terms = new Set(election.writes.map(({ namespace, epoch }) => `${namespace} ${epoch}`)).size;
  return { violations, virtualMs: timeline.nowMs, writes: election.writes.length, terms };
}

/** Once another has taken over, no write of the one before is accepted. */
function checkFence({ world, writes }: Election): void {
  const latest = new Map<string, AcceptedWrite>();
  for (const write of writes.toSorted((a, b) => a.zxid - b.zxid)) {
    const before = latest.get(write.namespace);
    if (before !== undefined && before.epoch > write.epoch) {
      const message = `${write.masterId} wrote to ${write.namespace} in term ${write.epoch}, after ${before.masterId} in term ${before.epoch}`;
      return world.report('one-writer', message);
    }
    latest.set(write.namespace, write);
  }
}

/** In the end one master leads, of the lowest rank that is there, and hands over no more. */
function checkOrder({ world, masters, writes }: Election, namespace: string, settledAt: number): void {
  const living = masters.filter(({ isAlive }) => isAlive);
  const leaders = living.filter((master) => master.leads(namespace));
  const terms = new Set(writes.slice(settledAt).flatMap((write) => (write.namespace === namespace ? write.epoch : [])));
  const lowest = Math.min(...living.map(({ rank }) => rank));
  const [leader] = leaders;
  if (leaders.length === 1 && leader?.rank === lowest && terms.size === 1) return;
  const said = leaders.map(({ masterId, rank }) => `${masterId} of rank ${rank}`).join(' and ') || 'nobody';
  world.report('right-primary', `${namespace} is led by ${said} in ${terms.size} terms; the lowest rank is ${lowest}`);
}
