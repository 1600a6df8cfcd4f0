import type { LinkId, ZabEvent, ZabOutbox } from '@reeve/zab';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { Link, type LinkHost } from './link.ts';
import type { SnapshotFrames } from './link-output.ts';
import type { LinkFacts } from './link-traffic.ts';
import type { AuthenticatedPeer } from './run-handshake.ts';

export interface LinksOptions {
  readonly throttledLog: RateLimitedLog;
  readonly frames: SnapshotFrames;
  readonly backlogBytesMax: number;
  readonly frameBytesMax: number;
  readonly emit: (event: ZabEvent) => void;
  readonly invalid: LinkHost['invalid'];
}

/** All links of a member, by id. */
export class Links implements LinkHost {
  readonly throttledLog: RateLimitedLog;
  readonly frames: SnapshotFrames;
  readonly backlogBytesMax: number;
  readonly frameBytesMax: number;
  readonly invalid: LinkHost['invalid'];
  readonly #emit: LinksOptions['emit'];
  readonly #links = new Map<LinkId, Link>();
  #lastId = 0;

  constructor({ throttledLog, frames, backlogBytesMax, frameBytesMax, emit, invalid }: LinksOptions) {
    this.throttledLog = throttledLog;
    this.frames = frames;
    this.backlogBytesMax = backlogBytesMax;
    this.frameBytesMax = frameBytesMax;
    this.invalid = invalid;
    this.#emit = emit;
  }

  get facts(): LinkFacts[] {
    return [...this.#links.values()].map((link) => link.facts);
  }

  /** Adds a link. It replaces any earlier link of the same member and direction, which must be dead. */
  add(known: AuthenticatedPeer, origin: Link['origin']): void {
    for (const link of this.#links.values()) {
      if (link.peer !== known.peer || link.origin !== origin) continue;
      this.closed(link);
      link.destroy();
    }
    this.#lastId += 1;
    const link = new Link(known, { id: this.#lastId, origin }, this);
    this.#links.set(link.id, link);
    this.#emit({ kind: 'link_opened', link: link.id, peer: link.peer, origin });
    link.start(known.rest);
  }

  /** Sends the outbox's messages and snapshots. */
  send({ messages, snapshots }: Pick<ZabOutbox, 'messages' | 'snapshots'>): void {
    for (const [id, writer] of messages) this.#links.get(id)?.send(writer.take(), snapshots.get(id));
  }

  /** Closes links after flushing them. */
  close(links: readonly LinkId[]): void {
    for (const id of links) this.#links.get(id)?.end();
  }

  /** Stops reading from the leader until `resume`. */
  pause(): void {
    for (const link of this.#dialled()) link.pause();
  }

  resume(): void {
    for (const link of this.#dialled()) link.resume();
  }

  stop(): void {
    const links = [...this.#links.values()];
    this.#links.clear();
    for (const link of links) link.destroy();
  }

  message({ id }: Link, bytes: Buffer, { start, end }: { readonly start: number; readonly end: number }): void {
    this.#emit({ kind: 'message', link: id, bytes, start, end });
  }

  receiving({ id }: Link): void {
    this.#emit({ kind: 'receiving', link: id });
  }

  closed({ id }: Link): void {
    if (this.#links.delete(id)) this.#emit({ kind: 'link_closed', link: id });
  }

  #dialled(): Link[] {
    return [...this.#links.values()].filter(({ origin }) => origin === 'dialled');
  }
}
