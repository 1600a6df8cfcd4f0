import type { Coordination, RequestOptions } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { SensitiveStore } from '@reeve/task-store';
import { SensitiveHandlers } from '@reeve/tasks';

const READ_MS_MAX = 3_000;

/**
 * Follows the sensitive paths that workers have declared. Its watch shares the session of the console's reads, and an
 * event precedes every later reply. So the paths are never older than a task that was read before they were requested.
 */
export class DeclaredPaths {
  readonly #reeve: Reeve;
  readonly #onRead: (handlers: SensitiveHandlers) => void;
  /** The read whose watch is armed, or will be. */
  #reading: Promise<SensitiveHandlers> | undefined;
  /** Absent from a reported change until it has been read. */
  #known: SensitiveHandlers | undefined;
  #isWatching = false;

  constructor(reeve: Reeve, onRead: (handlers: SensitiveHandlers) => void) {
    this.#reeve = reeve;
    this.#onRead = onRead;
  }

  /** Whether `onRead` has received every change. */
  get isCurrent(): boolean {
    return this.#isWatching;
  }

  /** Costs no request unless they have changed. Call it after reading the task. Rejects if they cannot be read. */
  current(): Promise<SensitiveHandlers> {
    const { connection } = getSession(this.#reeve);
    this.#reading ??= connection
      .run((client, request) => this.#read(client, request), { timeoutMs: READ_MS_MAX })
      .catch((error: unknown) => {
        this.#reading = undefined;
        throw error;
      });
    return this.#reading;
  }

  /** For lists, which remain available while the coordinators are not. */
  async lastKnown(): Promise<SensitiveHandlers> {
    return this.#known ?? this.current();
  }

  /** Reads them in the background, unless they are current. */
  refresh(): void {
    this.current().catch(() => {});
  }

  async #read(client: Coordination, request: RequestOptions): Promise<SensitiveHandlers> {
    const store = new SensitiveStore(client, getSession(this.#reeve).layout);
    for (;;) {
      let state: 'reading' | 'armed' | 'over' = 'reading';
      const end = () => {
        const wasArmed = state === 'armed';
        state = 'over';
        unlisten();
        if (!wasArmed) return;
        this.#isWatching = false;
        this.#reading = undefined;
      };
      const unlisten = client.onSession(({ to }) => to === 'connected' || to === 'suspended' || end());
      const watch = () => {
        if (state !== 'armed') return end();
        end();
        this.#known = undefined;
        this.refresh();
      };
      const declarations = await store.read({ ...request, watch }).catch((error: unknown) => {
        end();
        throw error;
      });
      // Read again if the watch has already fired: its event may be delivered before this function resumes.
      if (state !== 'reading') continue;
      state = 'armed';
      this.#known = new SensitiveHandlers(declarations);
      this.#isWatching = true;
      this.#onRead(this.#known);
      return this.#known;
    }
  }
}
