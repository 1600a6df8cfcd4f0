/** What Reeve needs to know about a Next.js server, which owns the process of its application. It imports nothing from Node.js. */

const SIGNALS = ['SIGTERM', 'SIGINT'] as const;

// A global symbol, because Next.js bundles one copy of this package for instrumentation, and others for routes and pages.
const SHUTDOWN = Symbol.for('reeve.next.shutdown');

export function isNextServer(): boolean {
  // Edge runtimes and browsers have no process, or only a stand-in. Deno throws unless it may read the environment.
  if (typeof globalThis.process?.rawListeners !== 'function' || 'Deno' in globalThis) return false;
  // Next.js replaces the variable in the code that it bundles. A standalone server does not set it for other code.
  return process.env.NEXT_RUNTIME === 'nodejs' || process.title.startsWith('next-server');
}

/** Returns undefined outside Next.js, and where it does not handle stop signals, as with `NEXT_MANUAL_SIG_HANDLE`. */
export function findNextShutdown(): NextShutdown | undefined {
  if (!isNextServer()) return undefined;
  const globals = globalThis as { [SHUTDOWN]?: NextShutdown | undefined };
  if (!(SHUTDOWN in globals)) {
    const isHandled = !process.env.NEXT_MANUAL_SIG_HANDLE && process.listenerCount('SIGTERM') > 0;
    globals[SHUTDOWN] = isHandled ? new NextShutdown(process) : undefined;
  }
  return globals[SHUTDOWN];
}

/**
 * On a stop signal, Next.js waits for its open responses and then exits, with no hook in between. So this takes its signal
 * listeners, and calls them once the workers have drained and the event streams have been told to end.
 */
export class NextShutdown {
  readonly #closing = new AbortController();
  readonly #drains: Promise<unknown>[] = [];
  #hasBegun = false;

  constructor(emitter: NodeJS.EventEmitter) {
    for (const signal of SIGNALS) {
      const listeners = emitter.rawListeners(signal);
      if (listeners.length === 0) continue;
      emitter.removeAllListeners(signal);
      emitter.on(signal, async () => {
        // A terminal and the parent process both send Ctrl-C.
        if (this.#hasBegun) return;
        this.#hasBegun = true;
        await Promise.allSettled(this.#drains);
        this.#closing.abort();
        for (const listener of listeners) listener.call(emitter, signal);
      });
    }
  }

  /** Aborted when the server is about to close. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Call it from a prepended signal listener. */
  waitFor(drain: Promise<unknown>): void {
    this.#drains.push(drain);
  }
}
