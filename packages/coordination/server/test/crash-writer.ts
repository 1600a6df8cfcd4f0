import { expect } from '@jest/globals';
import { type Answer, RawClient } from '@reeve/testkit';
import { NO_SESSION, ops, Reader, type SessionId } from '@reeve/wire';
import { SmallWorld, type WorldWrite, type WorldZnode } from './small-world.ts';

/** The number of requests in flight. */
const DEPTH = 40;

/** The model state after a write, and the write's zxid. */
interface Moment {
  readonly world: SmallWorld;
  readonly zxid: number;
}

/**
 * A pipelining writer that checks every response and the resulting znodes against a model. Its session survives server
 * crashes.
 */
export class CrashWriter {
  readonly base: string;
  /** The state at the last `verify`, followed by each acknowledged state since. */
  readonly history: Moment[];
  /** The states after each unanswered request. */
  #unknown: SmallWorld[] = [];
  #world: SmallWorld;
  #client: RawClient | undefined;
  #ticket: RawClient['ticket'] | undefined;
  readonly #random: () => number;

  constructor(base: string, random: () => number) {
    this.base = base;
    this.#random = random;
    this.#world = new SmallWorld(base);
    this.history = [{ world: this.#world, zxid: 0 }];
  }

  get acknowledgedZxid(): number {
    return this.history.at(-1)?.zxid ?? 0;
  }

  get sessionId(): SessionId {
    return this.#ticket?.sessionId ?? NO_SESSION;
  }

  /** Connects, resuming the previous session if there is one. */
  async connect(port: number): Promise<void> {
    this.#client = await RawClient.open(port, this.#ticket);
    expect(this.#client.welcome?.timeoutMs).toBeGreaterThan(0);
    this.#ticket = this.#client.ticket;
    expect(['ok', 'node_exists']).toContain((await this.#client.create(this.base)).error);
  }

  /** Writes until the connection is lost or `count` requests are answered. */
  async write(count = Number.POSITIVE_INFINITY, inFlight = DEPTH): Promise<void> {
    let left = count;
    const lane = async () => {
      while (left > 0) {
        left -= 1;
        if ((await this.#one()) === 'lost') return;
      }
    };
    await Promise.all(Array.from({ length: inFlight }, lane));
  }

  /**
   * Checks that the server's state matches the last acknowledged write or a later one in flight. Continues from that
   * state and returns it.
   */
  async verify(): Promise<SmallWorld> {
    const there = await look(this.#client as RawClient, this.base, this.sessionId);
    const possible = [(this.history.at(-1) as Moment).world, ...this.#unknown];
    const found = possible.find((world) => world.toString() === there.toString());
    expect(found === undefined ? there.toString() : 'as it was').toBe('as it was');
    this.#world = found as SmallWorld;
    this.#unknown = [];
    this.history.splice(0, this.history.length, { world: this.#world, zxid: this.acknowledgedZxid });
    return this.#world;
  }

  destroy(): Promise<void> | undefined {
    return this.#client?.destroy();
  }

  async #one(): Promise<'answered' | 'lost'> {
    const write = this.#world.anyWrite(this.#random);
    const { world, error } = this.#world.after(write);
    this.#world = world;
    this.#unknown.push(world);
    const answer = await request(this.#client as RawClient, write);
    if (answer.error === 'lost') return 'lost';
    expect([write, outcome(write, answer)]).toEqual([write, error]);
    expect(answer.zxid).toBeGreaterThan(this.acknowledgedZxid);
    this.#unknown.shift();
    this.history.push({ world, zxid: answer.zxid });
    return 'answered';
  }
}

function request(client: RawClient, { op, request: fields }: WorldWrite): Promise<Answer> {
  return client.request(op, fields as never);
}

function outcome({ op }: WorldWrite, { error, body }: Answer): string {
  if (op !== 'multi' || error !== 'ok') return error;
  const results = ops.multi.reply.decode(new Reader().reset(body));
  return results.some((result) => result.op === 'error') ? 'failed' : 'ok';
}

/** Reads the state under `base`. Ephemeral znodes must belong to `session`. */
export async function look(client: RawClient, base: string, session: string): Promise<SmallWorld> {
  const { body, error } = await client.request('getChildren2', { path: base, watch: false });
  if (error === 'no_node') return new SmallWorld(base);
  const { children, stat } = ops.getChildren2.reply.decode(new Reader().reset(body));
  const znodes = await Promise.all(
    children.map(async (name): Promise<[string, WorldZnode]> => {
      const path = `${base}/${name}`;
      const read = await client.request('getData', { path, watch: false });
      const { data, stat: own } = ops.getData.reply.decode(new Reader().reset(read.body));
      const owner = String(own.ephemeralOwner);
      expect(['no', 'mine']).toContain(owner === NO_SESSION ? 'no' : owner === session ? 'mine' : owner);
      return [path, { data: String(data), version: own.version, ephemeral: owner === NO_SESSION ? 'no' : 'yes' }];
    }),
  );
  return new SmallWorld(base, new Map(znodes), (stat.cversion + children.length) / 2);
}
