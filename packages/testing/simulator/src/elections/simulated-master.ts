import { decodePrimary, type ElectionView, encodePrimary, nextElectionStep } from '@reeve/tasks';
import { CREATE_FLAGS, type MultiResult, OPEN_ACL, type OpName, type RequestOf } from '@reeve/wire';
import type { Chance } from '../chance.ts';
import type { Client, Told } from '../client.ts';
import type { Timeline } from '../timeline.ts';

/**
 * How masters are. A `confused` one goes on writing when its session is over and others stand before it, which the fence makes
 * harmless. The last two make mistakes that the checks must find.
 */
export const HABITS = ['sound', 'confused', 'confused-without-fence', 'never-steps-back'] as const;
/** One of them. */
export type Habit = (typeof HABITS)[number];

/** What a master is made of. */
export interface MasterParts {
  readonly masterId: string;
  readonly rank: number;
  readonly habit: Habit;
  readonly namespaces: readonly string[];
  readonly client: Client;
  readonly timeline: Timeline;
  readonly chance: Chance;
  /** A write of a primary was accepted. */
  readonly wrote: (write: AcceptedWrite) => void;
}

/** What a primary has written, as the servers have ordered it. */
export interface AcceptedWrite {
  readonly masterId: string;
  readonly namespace: string;
  readonly epoch: number;
  readonly zxid: number;
  readonly atMs: number;
}

/** Where a master stands in the line of one namespace. */
interface Standing {
  /** The fence of its term, while it believes that it leads. */
  epoch: number | undefined;
  /** When it saw itself in the line for the first time, in the session that it has. */
  since: { readonly session: string; readonly atMs: number } | undefined;
  /** An answer is waited for until then. */
  busyUntilMs: number;
}

type Candidate = ElectionView['line'][number] & { readonly path: string; readonly owner: string };

/** How often it looks at each line, and how long it waits for an answer that may never come, milliseconds. */
const LOOK_MS = 250;
const ANSWER_MS_MAX = 3_000;
/** How long another must have stood before a primary lets it pass, milliseconds. */
export const SETTLED_MS = 2_000;

const lineOf = (namespace: string): string => `/line-${namespace}`;
const fenceOf = (namespace: string): string => `/primary-${namespace}`;
const workOf = (namespace: string): string => `/work-${namespace}`;

/**
 * A master in virtual time: it stands for every namespace, takes over, writes behind its fence, and lets pass who is to go
 * first. The servers run the production code, and so does its decision about the order of the line.
 */
export class SimulatedMaster {
  readonly masterId: string;
  readonly rank: number;
  readonly #parts: MasterParts;
  readonly #standings: ReadonlyMap<string, Standing>;
  #phase: 'living' | 'dead' = 'living';

  constructor(parts: MasterParts) {
    this.#parts = parts;
    this.masterId = parts.masterId;
    this.rank = parts.rank;
    this.#standings = new Map(
      parts.namespaces.map((name) => [name, { epoch: undefined, since: undefined, busyUntilMs: 0 }]),
    );
    this.#beat();
  }

  get isAlive(): boolean {
    return this.#phase === 'living';
  }

  /** Whether it believes that it leads. */
  leads(namespace: string): boolean {
    return this.isAlive && this.#standings.get(namespace)?.epoch !== undefined;
  }

  /** It is killed: its session lasts until it runs out. */
  die(): void {
    this.#phase = 'dead';
    this.#parts.client.leave();
  }

  /** It stands still, and goes on as if nothing had been. */
  freeze(ms: number): void {
    this.#parts.client.freeze(ms);
  }

  #beat(): void {
    const { timeline, chance } = this.#parts;
    timeline.after(LOOK_MS * (0.5 + chance.share()), () => {
      if (!this.isAlive) return;
      this.#beat();
      if (this.#parts.client.isFrozen) return;
      for (const [namespace, standing] of this.#standings) {
        if (standing.busyUntilMs <= timeline.nowMs) this.#look(namespace, standing);
      }
    });
  }

  #look(namespace: string, standing: Standing): void {
    this.#ask(standing, 'getChildren', { path: lineOf(namespace), watch: false }, ({ error, body }) => {
      if (error === 'no_node') return this.#found(namespace);
      const names = (body as { readonly children: readonly string[] }).children.toSorted();
      const parts = names.map((name) => ({
        op: 'getData' as const,
        path: `${lineOf(namespace)}/${name}`,
        watch: false,
      }));
      this.#ask(standing, 'multiRead', parts, (told) => {
        const results = told.body as readonly MultiResult[];
        const line = results.flatMap((result, at) => candidateOf(result, parts[at]?.path ?? ''));
        this.#step(namespace, standing, line);
      });
    });
  }

  /** Makes what a namespace consists of, the line last: where that is, nothing is missing. */
  #found(namespace: string): void {
    for (const path of [fenceOf(namespace), workOf(namespace), lineOf(namespace)]) this.#create(path, 'persistent');
  }

  #step(namespace: string, standing: Standing, line: readonly Candidate[]): void {
    const { client, timeline, habit } = this.#parts;
    const { session } = client;
    const places = line.filter(({ owner }) => owner === session);
    const own = places.at(-1);
    if (own === undefined) {
      this.#overtaken(namespace, standing);
      return this.#create(`${lineOf(namespace)}/candidate-`, 'ephemeral_sequential');
    }
    // An answer that was lost may have left a place behind.
    for (const { path } of places.slice(0, -1)) this.#delete(path);
    if (places.length > 1) return;
    if (standing.since?.session !== session) standing.since = { session, atMs: timeline.nowMs };
    const now = own.since + timeline.nowMs - standing.since.atMs;
    const view = { line, own: line.indexOf(own), namespace, equals: 'spread', now, settledMs: SETTLED_MS } as const;
    if (habit !== 'never-steps-back' && nextElectionStep(view).kind === 'step back') {
      standing.epoch = undefined;
      standing.since = undefined;
      this.#delete(own.path);
    } else if (view.own > 0) this.#overtaken(namespace, standing);
    else if (standing.epoch === undefined) this.#takeOver(namespace, standing, own.path);
    else this.#write(namespace, standing, standing.epoch);
  }

  /** It does not lead any more. */
  #overtaken(namespace: string, standing: Standing): void {
    const isConfused = this.#parts.habit.startsWith('confused');
    if (isConfused && standing.epoch !== undefined) this.#write(namespace, standing, standing.epoch);
    else standing.epoch = undefined;
  }

  #takeOver(namespace: string, standing: Standing, path: string): void {
    const { masterId, rank } = this;
    const data = encodePrimary({ masterId, rank, host: 'simulated', pid: 1, since: 0 });
    const parts = [
      { op: 'check' as const, path, version: -1 },
      { op: 'setData' as const, path: fenceOf(namespace), data, version: -1 },
    ];
    this.#ask(standing, 'multi', parts, ({ body }) => {
      const taken = (body as readonly MultiResult[])[1];
      if (taken?.op === 'setData') standing.epoch = taken.stat.version;
    });
  }

  #write(namespace: string, standing: Standing, epoch: number): void {
    const { habit, wrote, timeline } = this.#parts;
    const version = habit === 'confused-without-fence' ? -1 : epoch;
    const parts = [
      { op: 'check' as const, path: fenceOf(namespace), version },
      { op: 'setData' as const, path: workOf(namespace), data: Buffer.from(this.masterId), version: -1 },
    ];
    this.#ask(standing, 'multi', parts, ({ body }) => {
      const written = (body as readonly MultiResult[])[1];
      if (written?.op !== 'setData') standing.epoch = undefined;
      else wrote({ masterId: this.masterId, namespace, epoch, zxid: written.stat.mzxid, atMs: timeline.nowMs });
    });
  }

  #create(path: string, mode: 'persistent' | 'ephemeral_sequential'): void {
    const { masterId, rank } = this;
    const data = encodePrimary({ masterId, rank, host: 'simulated', pid: 1, since: 0 });
    this.#parts.client.ask({ op: 'create', body: { path, data, acl: OPEN_ACL, flags: CREATE_FLAGS[mode] } }, () => {});
  }

  #delete(path: string): void {
    this.#parts.client.ask({ op: 'delete', body: { path, version: -1 } }, () => {});
  }

  /** What is done with the answer happens only while that is waited for. */
  #ask<N extends OpName>(standing: Standing, op: N, body: RequestOf<N>, use: (told: Told) => void): void {
    const { client, timeline } = this.#parts;
    const untilMs = timeline.nowMs + ANSWER_MS_MAX;
    const isAsked = client.ask({ op, body }, (told) => {
      if (standing.busyUntilMs !== untilMs || !this.isAlive) return;
      standing.busyUntilMs = 0;
      use(told);
    });
    if (isAsked) standing.busyUntilMs = untilMs;
  }
}

function candidateOf(result: MultiResult, path: string): Candidate[] {
  if (result.op !== 'getData') return [];
  const { masterId, rank } = decodePrimary(result.data);
  const { ephemeralOwner: owner, ctime: since } = result.stat;
  return [{ masterId, since, path, owner, ...(rank !== undefined && { rank }) }];
}
