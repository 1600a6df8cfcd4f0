import type { Tree } from '@reeve/tree';

/** A digest is spread over this long, unless the limits on its speed make it shorter or longer. */
const SPREAD_MS = 15_000;
/** Limits on the speed. Hashing runs at about 1 GB/s, so the upper one takes a few percent of a core. */
const BYTES_PER_MS = { min: 8_000, max: 64_000 } as const;
/** After a stall, one step makes up for at most this long. */
const STEP_MS_MAX = 250;

interface Request {
  readonly zxid: number;
  readonly done: (digest: string) => void;
}

/** Computes this member's digest at a requested zxid in the background, one request at a time. */
export class OwnDigest {
  readonly #tree: Tree;
  #request: Request | undefined;
  #advancedMs = 0;

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** Replaces any earlier request. `done` is never called if the tree is already past the zxid. */
  request(request: Request): void {
    this.cancel();
    this.#request = request;
    this.applied(this.#tree.lastZxid);
  }

  cancel(): void {
    this.#request = undefined;
    this.#tree.endDigest();
  }

  /** Call it after each transaction. */
  applied(zxid: number): void {
    if (zxid === this.#request?.zxid) this.#tree.beginDigest();
  }

  /** Does the share of the work that is due since the last call. */
  advance(nowMs: number): void {
    const elapsedMs = Math.min(nowMs - this.#advancedMs, STEP_MS_MAX);
    this.#advancedMs = nowMs;
    const request = this.#request;
    const running = this.#tree.digest;
    if (request === undefined || running === undefined) return;
    const bytesPerMs = Math.min(Math.max(running.costBytes / SPREAD_MS, BYTES_PER_MS.min), BYTES_PER_MS.max);
    const digest = running.advance(bytesPerMs * elapsedMs);
    if (digest === undefined) return;
    this.cancel();
    request.done(digest);
  }
}
