import { AsyncLocalStorage, createHook } from 'node:async_hooks';

/** The kinds of asynchronous resources that end with their first callback. A socket may stay open without ever calling back. */
const ONE_SHOT = /REQUEST$|^FSREQ|^FILEHANDLECLOSEREQ$|^ZLIB$|^Timeout$|^Immediate$/;

interface Resource {
  readonly hasRef?: () => boolean;
  /** The callback of a job of `node:crypto`. */
  readonly ondone?: unknown;
  /** A handle of `node:zlib` has this method. It has a `buffer` while it processes one in the background. */
  readonly writeSync?: unknown;
  readonly buffer?: unknown;
}

const scope = new AsyncLocalStorage<OutsideWork | undefined>();
const owners = new Map<number, OutsideWork>();
let tracked = 0;

const hook = createHook({
  init(id, type, _trigger, resource) {
    if (type !== 'PROMISE' && ONE_SHOT.test(type)) scope.getStore()?.add(id, resource);
  },
  after: (id) => owners.get(id)?.remove(id),
  destroy: (id) => owners.get(id)?.remove(id),
});

/** A synchronous call such as `randomBytes(16)` or `gzipSync()` creates a resource too, which lasts until it is collected. */
function willCallBack(resource: Resource): boolean {
  if (resource.constructor?.name.endsWith('Job')) return resource.ondone !== undefined;
  if (resource.writeSync !== undefined) return Boolean(resource.buffer);
  return resource.hasRef?.() !== false;
}

/** Runs code that is not the handler's own, such as a step or a mock. */
export function runUntracked<T>(run: () => T): T {
  return scope.run(undefined, run);
}

/**
 * Tracks the timers, file reads and computations that a handler has started outside its steps. A worker gives them a
 * moment before it suspends the task, and virtual time must not skip that moment.
 */
export class OutsideWork {
  readonly #pending = new Map<number, Resource>();
  readonly #onIdle: () => void;
  #isOpen = true;

  constructor(onIdle: () => void) {
    this.#onIdle = onIdle;
    tracked += 1;
    hook.enable();
  }

  get isBusy(): boolean {
    return [...this.#pending.values()].some(willCallBack);
  }

  run<T>(handler: () => T): T {
    return scope.run(this, handler);
  }

  add(id: number, resource: object): void {
    if (!this.#isOpen) return;
    owners.set(id, this);
    this.#pending.set(id, resource);
  }

  remove(id: number): void {
    owners.delete(id);
    this.#pending.delete(id);
    this.#onIdle();
  }

  close(): void {
    this.#isOpen = false;
    for (const id of this.#pending.keys()) owners.delete(id);
    this.#pending.clear();
    tracked -= 1;
    if (tracked === 0) hook.disable();
  }
}
