import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import type { Client, Stat, Znode } from '@reeve/client';
import { type DataChoice, type MirrorEvent, type RecipeError, TreeMirror } from '@reeve/recipes';

const reconnectBackoff: Backoff = { baseMs: 250, factor: 2, ceilingMs: 1_000, jitter: 0.2 };
/** Maximum number of buffered events. The initial load of a large tree arrives all at once. */
const WAITING_MAX = 10_000_000;

/** A change in the watched tree or its connection. */
export type Change =
  | { readonly kind: 'created' | 'changed'; readonly path: string; readonly znode: Znode | undefined }
  | { readonly kind: 'deleted'; readonly path: string }
  /** The initial state, or the changes missed while disconnected, have all been reported. */
  | { readonly kind: 'ready'; readonly znodes: number }
  /** The client is disconnected. */
  | { readonly kind: 'stale' };

export interface ChangesOptions {
  readonly root: string;
  /** Maximum depth below the root. Unlimited by default. */
  readonly depth?: number | undefined;
  readonly data: DataChoice;
  /** Opens a session. Called again after it expires. */
  readonly open: () => Promise<Client>;
  /** Stops the watch. */
  readonly signal: AbortSignal;
}

type Known = Pick<Stat, 'czxid' | 'mzxid'> | 'name only';

/**
 * Watches a tree across sessions, and finds the changes between two sessions by comparison. Without data, it compares
 * only names.
 */
export class Changes {
  readonly #options: ChangesOptions;
  readonly #known = new Map<string, Known>();

  constructor(options: ChangesOptions) {
    this.#options = options;
  }

  /** Yields the existing znodes and then each change, until the signal is aborted. */
  async *read(): AsyncGenerator<Change> {
    const { open, signal } = this.#options;
    let client = await open();
    while (!signal.aborted) {
      try {
        yield* this.#readSession(client);
      } finally {
        await client.close();
      }
      if (signal.aborted) return;
      client = await this.#reopen();
    }
    await client.close();
  }

  #reopen(): Promise<Client> {
    const { open, signal } = this.#options;
    const onError = (error: unknown) => {
      if (signal.aborted || codeOf(error) !== 'unreachable') throw error;
    };
    return retry(open, { backoff: reconnectBackoff, onError });
  }

  async *#readSession(client: Client): AsyncGenerator<Change> {
    const { root, depth, data, signal } = this.#options;
    const mirror = new TreeMirror<DataChoice>(client, { root, depth, data, waitingMax: WAITING_MAX });
    const events = mirror.events[Symbol.asyncIterator]();
    const stop = () => {
      mirror.stop().catch(() => undefined);
    };
    signal.addEventListener('abort', stop, { once: true });
    const starting = mirror.start({ signal });
    // A failure is either reported as a `lost` event or caused by the abort.
    starting.catch(() => undefined);
    try {
      for (let next = await events.next(); next.done !== true; next = await events.next()) {
        if (next.value.kind === 'lost') return throwUnlessExpired(next.value.cause);
        yield* this.#toChanges(next.value, mirror);
      }
    } finally {
      signal.removeEventListener('abort', stop);
      await mirror.stop();
    }
  }

  *#toChanges(event: Exclude<MirrorEvent, { readonly kind: 'lost' }>, mirror: TreeMirror<DataChoice>) {
    switch (event.kind) {
      case 'created':
        yield* this.#found(event.path, event.znode);
        return;
      case 'changed':
        this.#known.set(event.path, toKnown(event.znode));
        yield { kind: 'changed', path: event.path, znode: event.znode } as const;
        return;
      case 'deleted':
        if (this.#known.delete(event.path)) yield { kind: 'deleted', path: event.path } as const;
        return;
      case 'ready':
        // Znodes from an earlier session that this one did not find were deleted.
        for (const path of [...this.#known.keys()].reverse()) if (!mirror.has(path)) yield* this.#gone(path);
        yield { kind: 'ready', znodes: this.#known.size } as const;
        return;
      case 'stale':
        yield event;
    }
  }

  *#found(path: string, znode: Znode | undefined): Generator<Change> {
    const before = this.#known.get(path);
    const now = toKnown(znode);
    this.#known.set(path, now);
    if (before === undefined) yield { kind: 'created', path, znode };
    else if (before === 'name only' || now === 'name only' || before.mzxid === now.mzxid) return;
    else if (before.czxid === now.czxid) yield { kind: 'changed', path, znode };
    else {
      yield { kind: 'deleted', path };
      yield { kind: 'created', path, znode };
    }
  }

  *#gone(path: string): Generator<Change> {
    this.#known.delete(path);
    yield { kind: 'deleted', path };
  }
}

function toKnown(znode: Znode | undefined): Known {
  return znode === undefined ? 'name only' : { czxid: znode.stat.czxid, mzxid: znode.stat.mzxid };
}

/** An expired session can be replaced. Any other error would recur. */
function throwUnlessExpired(cause: unknown): void {
  if ((cause as RecipeError).code !== 'session_over') throw cause;
}
