import { SeededRandom, type World } from '@reeve/simulator';
import { SimulationError } from '../simulation-error.ts';

/** The wall clock of the simulated coordinators at the start of a run. */
export const EPOCH_MS = 1_700_000_000_000;

let current: SimProcess | undefined;

/**
 * The process whose code is running. One event belongs to one process, and the event loop drains all promises before the next
 * event, so a variable is enough to track it.
 */
export function currentProcess(): SimProcess | undefined {
  return current;
}

export function requireProcess(): SimProcess {
  if (current !== undefined) return current;
  throw new SimulationError(
    'outside_process',
    'A timer, socket or random number was used outside a simulated process.',
  );
}

/** Called by the event loop once the promises of an event have drained. */
export function leaveProcess(): void {
  current = undefined;
}

/** Runs code of the simulator itself, which may do real I/O, in the middle of a process's event. */
export function outsideProcess<T>(callback: () => T): T {
  const interrupted = current;
  current = undefined;
  const result = callback();
  current = interrupted;
  return result;
}

export interface ProcessOptions {
  readonly world: World;
  readonly name: string;
  /** The network address. Each restart gets a new one. */
  readonly place: number;
  readonly clockSkewMs: number;
}

/** One life of a master, worker or client. It owns timers and sockets: a kill drops their events, a pause queues them. */
export class SimProcess {
  readonly world: World;
  readonly name: string;
  readonly place: number;
  readonly clockSkewMs: number;
  readonly random: SeededRandom;
  #isDead = false;
  #queuedWhilePaused: (() => void)[] | undefined;

  constructor({ world, name, place, clockSkewMs }: ProcessOptions) {
    this.world = world;
    this.name = name;
    this.place = place;
    this.clockSkewMs = clockSkewMs;
    this.random = new SeededRandom(world.setup.seed, `${name} ${place}`);
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  get isPaused(): boolean {
    return this.#queuedWhilePaused !== undefined;
  }

  /** Runs `callback` in this process as an event of its own. */
  after(delayMs: number, callback: () => void): void {
    this.world.timeline.after(delayMs, () => this.enter(callback));
  }

  /** Runs `callback` in this process as part of the current timeline event. */
  enter(callback: () => void): void {
    if (this.#isDead) return;
    if (this.#queuedWhilePaused !== undefined) {
      this.#queuedWhilePaused.push(callback);
      return;
    }
    current = this;
    callback();
  }

  pause(): void {
    this.#queuedWhilePaused ??= [];
  }

  resume(): void {
    const queued = this.#queuedWhilePaused ?? [];
    this.#queuedWhilePaused = undefined;
    for (const callback of queued) this.after(0, callback);
  }

  kill(): void {
    this.#isDead = true;
    this.world.network.disconnect(this.place);
  }
}
