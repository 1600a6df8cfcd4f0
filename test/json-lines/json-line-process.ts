import { startProcess, TestkitError, type TestProcess } from '@reeve/testkit';

const READY_MS_MAX = 60_000;
/** Enough of a stack trace to see why. */
const STDERR_CHARACTERS_MAX = 4_000;

/** A request: an operation and its arguments. */
export type JsonRequest = Readonly<Record<string, unknown>>;

interface PendingRequest {
  resolve(answer: unknown): void;
  reject(error: Error): void;
}

/**
 * A child process, in any language, that serves requests as JSON lines. It prints `{"ready": true}` when it has
 * started. It answers each `{"id": 1, …}` with `{"id": 1, "answer": …}` or `{"id": 1, "error": …}`, in any order.
 */
export class JsonLineProcess {
  readonly #name: string;
  readonly #pending = new Map<number, PendingRequest>();
  #process!: TestProcess;
  #isReady: 'no' | 'yes' = 'no';
  #ids = 0;

  private constructor(name: string) {
    this.#name = name;
  }

  /**
   * Starts the process and waits until it is ready. It is killed after the test file.
   *
   * @param name used in error messages
   * @throws TestkitError `process_failed` or `did_not_happen`
   */
  static async start(name: string, argv: readonly string[]): Promise<JsonLineProcess> {
    const told = new JsonLineProcess(name);
    const answer = async (line: string) => told.#onLine(line);
    told.#process = await startProcess(argv, { answer });
    told.#process.exited.then(
      () => told.#fail(),
      () => undefined,
    );
    const what = `${name} is ready`;
    await told.#process.until(() => told.#isReady === 'yes', { deadlineMs: READY_MS_MAX, what });
    return told;
  }

  /** Sends a request and resolves with the answer. There is no timeout. */
  ask(told: JsonRequest): Promise<unknown> {
    this.#ids += 1;
    const id = this.#ids;
    const answered = new Promise((resolve, reject) => this.#pending.set(id, { resolve, reject }));
    // Avoids an unhandled rejection for the last request to a killed process. Callers that await it still see the
    // error.
    answered.catch(() => undefined);
    this.#process.write(JSON.stringify({ ...told, id }));
    return answered;
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** Sends SIGKILL, so that the process cannot clean up. */
  async kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#process.exited;
  }

  #onLine(line: string): undefined {
    if (!line.startsWith('{')) return;
    const { id, answer, error } = JSON.parse(line) as { id?: number; answer?: unknown; error?: string };
    if (id === undefined) {
      this.#isReady = 'yes';
      return;
    }
    const asked = this.#pending.get(id);
    this.#pending.delete(id);
    if (error === undefined) asked?.resolve(answer);
    else asked?.reject(new TestkitError({ code: 'process_failed' }, `${this.#name}: ${error}`));
  }

  #fail(): void {
    const stderr = this.#process.stderr.slice(-STDERR_CHARACTERS_MAX);
    const why = new TestkitError({ code: 'process_failed' }, `${this.#name} has ended: ${stderr}`);
    for (const { reject } of this.#pending.values()) reject(why);
    this.#pending.clear();
  }
}
