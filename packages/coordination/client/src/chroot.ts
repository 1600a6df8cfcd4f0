import type { WatchedEvent } from './coordination.ts';

/** Translates between client paths and server paths when the connect string has a chroot suffix. */
export class Chroot {
  readonly #prefix: string;

  /** @param prefix the chroot path, or an empty string for no chroot */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  toServer(path: string): string {
    if (this.#prefix === '') return path;
    return path === '/' ? this.#prefix : this.#prefix + path;
  }

  /** Strips the chroot from a server path. A path outside the chroot is returned unchanged. */
  toClient(path: string): string {
    const prefix = this.#prefix;
    if (prefix === '' || !path.startsWith(prefix)) return path;
    if (path.length === prefix.length) return '/';
    return path.charCodeAt(prefix.length) === SLASH ? path.slice(prefix.length) : path;
  }

  event(event: WatchedEvent): WatchedEvent {
    return this.#prefix === '' ? event : { ...event, path: this.toClient(event.path) };
  }
}

const SLASH = 47;
