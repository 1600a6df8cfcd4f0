import { CREATE_FLAGS, type MultiPart, OPEN_ACL, type RequestOf } from '@reeve/wire';

/** A write to the model. */
export type WorldWrite =
  | { readonly op: 'create'; readonly request: RequestOf<'create'> }
  | { readonly op: 'delete'; readonly request: RequestOf<'delete'> }
  | { readonly op: 'setData'; readonly request: RequestOf<'setData'> }
  | { readonly op: 'multi'; readonly request: RequestOf<'multi'> };

/** A znode in the model. */
export interface WorldZnode {
  readonly data: string;
  readonly version: number;
  readonly ephemeral: 'yes' | 'no';
}

const NAMES = 12;
const SEQUENTIAL_MAX = 8;
const SEQUENCE_DIGITS = 10;
const DATA_CHARACTERS_MAX = 600;

/**
 * An immutable model of one parent and its children under a single writer. It predicts the result of every write, and
 * each state can be compared with a server's.
 */
export class SmallWorld {
  readonly base: string;
  readonly znodes: ReadonlyMap<string, WorldZnode>;
  /** The next sequence number: how many children were ever created. */
  readonly creates: number;

  constructor(base: string, znodes: ReadonlyMap<string, WorldZnode> = new Map(), creates = 0) {
    this.base = base;
    this.znodes = znodes;
    this.creates = creates;
  }

  /** Generates a random write, which may be invalid. */
  anyWrite(random: () => number): WorldWrite {
    const parts = Math.floor(random() * 6);
    if (random() > 0.2) return this.#simple(random);
    const request: MultiPart[] = [];
    for (let i = 0; i < parts; i += 1) {
      const { op, request: fields } = this.#simple(random);
      request.push({ op, ...fields } as MultiPart);
    }
    return { op: 'multi', request };
  }

  /** Returns the state after a write, and the expected error code: `failed` for a failed multi. */
  after(write: WorldWrite): { readonly world: SmallWorld; readonly error: string } {
    if (write.op !== 'multi') return this.#afterSimple(write);
    let world: SmallWorld = this;
    for (const { op, ...request } of write.request) {
      const next = world.#afterSimple({ op, request } as Exclude<WorldWrite, { op: 'multi' }>);
      if (next.error !== 'ok') return { world: this, error: 'failed' };
      world = next.world;
    }
    return { world, error: 'ok' };
  }

  /** Serializes the observable state for comparison. */
  toString(): string {
    const lines = [...this.znodes].map(([path, { data, version, ephemeral }]) =>
      [path, version, ephemeral, data].join(' '),
    );
    return [`${this.creates} created`, ...lines.sort()].join('\n');
  }

  #simple(random: () => number): Exclude<WorldWrite, { op: 'multi' }> {
    const path = `${this.base}/n${Math.floor(random() * NAMES)}`;
    const data = Buffer.from('x'.repeat(random() * DATA_CHARACTERS_MAX) + Math.floor(random() * 1e6));
    const dice = random();
    if (dice < 0.3) return { op: 'create', request: { path, data, acl: OPEN_ACL, flags: anyOf([0, 0, 1], random) } };
    if (dice < 0.45) return this.#sequential(data, random);
    const version = anyOf([-1, -1, -1, 0, 1], random);
    return dice < 0.75
      ? { op: 'setData', request: { path, data, version } }
      : { op: 'delete', request: { path, version } };
  }

  /** Generates a sequential create, or a delete once there are enough sequential znodes. */
  #sequential(data: Buffer, random: () => number): Exclude<WorldWrite, { op: 'multi' }> {
    const there = [...this.znodes.keys()].filter((path) => path.startsWith(`${this.base}/s`));
    if (there.length >= SEQUENTIAL_MAX) return { op: 'delete', request: { path: there[0] as string, version: -1 } };
    const flags = anyOf([CREATE_FLAGS.persistent_sequential, CREATE_FLAGS.ephemeral_sequential], random);
    return { op: 'create', request: { path: `${this.base}/s`, data, acl: OPEN_ACL, flags } };
  }

  #afterSimple(write: Exclude<WorldWrite, { op: 'multi' }>): { readonly world: SmallWorld; readonly error: string } {
    if (write.op === 'create') return this.#afterCreate(write.request);
    const { path, version } = write.request;
    const znode = this.znodes.get(path);
    if (znode === undefined) return { world: this, error: 'no_node' };
    if (version !== -1 && version !== znode.version) return { world: this, error: 'bad_version' };
    if (write.op === 'delete') return this.#with((znodes) => znodes.delete(path));
    const data = String(write.request.data);
    return this.#with((znodes) => znodes.set(path, { ...znode, data, version: znode.version + 1 }));
  }

  #afterCreate({ path, data, flags }: RequestOf<'create'>): { readonly world: SmallWorld; readonly error: string } {
    const isSequential = flags === CREATE_FLAGS.persistent_sequential || flags === CREATE_FLAGS.ephemeral_sequential;
    const full = isSequential ? path + String(this.creates).padStart(SEQUENCE_DIGITS, '0') : path;
    if (this.znodes.has(full)) return { world: this, error: 'node_exists' };
    const ephemeral = flags === CREATE_FLAGS.ephemeral || flags === CREATE_FLAGS.ephemeral_sequential ? 'yes' : 'no';
    return this.#with((znodes) => znodes.set(full, { data: String(data), version: 0, ephemeral }), 1);
  }

  #with(change: (znodes: Map<string, WorldZnode>) => void, created = 0): { world: SmallWorld; error: string } {
    const znodes = new Map(this.znodes);
    change(znodes);
    return { world: new SmallWorld(this.base, znodes, this.creates + created), error: 'ok' };
  }
}

function anyOf<T>(choices: readonly T[], random: () => number): T {
  return choices[Math.floor(random() * choices.length)] as T;
}
