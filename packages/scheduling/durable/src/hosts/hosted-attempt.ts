import { createHash } from 'node:crypto';
import { type AttemptResult, failed, toFailure, toSuspension } from '@reeve/attempts/attempt/attempt-result';
import { type AttemptRequests, type AttemptSpec, toRunMessage } from '@reeve/attempts/attempt/attempt-spec';
import { serveRequest } from '@reeve/attempts/attempt/serve-request';
import { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { writeToWorkerLog } from '@reeve/attempts/handler/task-logger';
import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import { deferred, type Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { findMalformedTag, STORED_FORMS } from '@reeve/base/values';
import { estimateJsonSize, toUnreadableChange } from '@reeve/tasks';
import { REPLAY_BYTES_MAX } from '@reeve/tasks/journal';
import { createPace } from '../engine/durable-attempt.ts';
import type { DurablePass } from '../engine/durable-pass.ts';
import { handBack } from '../engine/hand-back.ts';
import { JournalEntries } from '../journal/journal-entries.ts';
import type { ExchangeAnswer, ExchangeHost, ExchangeReport } from './exchange.ts';
import { RemoteHandler } from './remote-handler.ts';
import { toTryId } from './remote-tries.ts';
import { runHandler } from './run-handler.ts';

/** What one attempt may load and receive. */
const ATTEMPT_BYTES_MAX = 2 * REPLAY_BYTES_MAX;
/** What the engine keeps for each call, beside its values. */
const CALL_BYTES = 500;
/** The time to replay the worker's calls after a hand-over. A timeout before that would fail the attempt, not its step. */
const CATCH_UP_MS = 5_000;
/** How long a stopped step with an undo may run on. A thread cannot be stopped, and its undo must not overtake it. */
const UNDOABLE_GRACE_MS = 5 * 60_000;
const TAKE_OVER_NOTE =
  '[The task has moved to another console. Output may be missing here; each step keeps its own.]\n';

export interface HostedAttemptOptions {
  readonly spec: AttemptSpec;
  /** When a console delivered the attempt to its worker, in epoch milliseconds. */
  readonly startedAt: number;
  readonly requests: AttemptRequests;
  readonly graceMs: number;
  readonly logger: Logger;
  /** Called when `answer` may have something new. */
  readonly onChange: () => void;
  /** Called with the memory that the attempt has taken in addition. */
  readonly onBytes: (bytes: number) => void;
  readonly onEnd: (result: AttemptResult) => void;
}

/** Runs the engine for one attempt of a durable handler whose code is on an HTTP worker. */
export class HostedAttempt implements ExchangeHost {
  bytes = 0;
  readonly #options: HostedAttemptOptions;
  readonly #attempt: RunningAttempt;
  readonly #remote: RemoteHandler;
  readonly #loaded = deferred<void>();
  /** The ids of permits as the worker session knows them, by the engine's. */
  readonly #permits = new Map<number, number>();
  #graceTimer: NodeJS.Timeout | undefined;
  #isTakenOver = false;
  #isClosed = false;

  constructor(options: HostedAttemptOptions) {
    const { spec, graceMs, logger, onChange } = options;
    this.#options = options;
    const requests: AttemptRequests = {
      ...options.requests,
      journal: (_, request) => this.#ask(request),
      child: (_, request) =>
        options.requests.child(
          spec,
          request.do === 'submit' ? { ...request, trace: this.#remote.proxy.trace } : request,
        ),
    };
    const attempt: RunningAttempt = new RunningAttempt(toRunMessage(spec, 0), {
      graceMs,
      isIsolated: false,
      codec: STORED_FORMS,
      send: (message) => serveRequest(message, { spec, requests }, (reply) => attempt.receive(reply)),
      writeWorkerLog: (record) => writeToWorkerLog(logger, record),
      // Nothing to do: the code runs on the HTTP worker, which reports `hung` itself.
      onAbandon: () => {},
    });
    this.#attempt = attempt;
    this.#remote = new RemoteHandler({
      attempt,
      pace: createPace(attempt.journal),
      onChange,
      onStart: (pass) => this.#onStart(pass),
      onUnreadable: (subject, reader) => this.#handBack(toUnreadableChange(subject), reader),
      onAdopt: () => this.#continueTimeout(),
      takeOverTimeout: () => this.#remote.step?.takeOverTimeout(),
      onUndoable: () => this.#remote.step?.extendGrace(UNDOABLE_GRACE_MS),
    });
    attempt.onAbort = (error) => {
      this.#graceTimer = setTimeout(() => attempt.end(toFailure(error)), graceMs);
    };
    const timeoutLeftMs = Math.min(spec.timeoutMs, Math.max(CATCH_UP_MS, this.#timeoutLeftMs));
    runHandler(attempt, new Map([[attempt.handler, this.#remote.toHandler({ timeoutLeftMs })]]));
    void Promise.resolve(attempt.result()).then((result) => this.#onEnd(result));
  }

  /** Resolves once the journal is loaded, so that the session knows which steps a failure has to undo. */
  get loaded(): Promise<void> {
    return this.#loaded.promise;
  }

  receive(report: ExchangeReport): boolean {
    const { calls, tries, hung } = report;
    if (this.#attempt.ended) return false;
    const { received } = this.#remote.proxy;
    const repeats = this.#remote.receive(report);
    const added = [
      ...calls.filter(({ id }) => id > received && id <= this.#remote.proxy.received),
      ...tries.filter(({ writes, end }, at) => !repeats[at] && (writes.length > 0 || end !== undefined)),
    ];
    this.#count(added);
    if (this.bytes > ATTEMPT_BYTES_MAX) {
      const message = `The calls, results and output of the attempt exceed ${ATTEMPT_BYTES_MAX} bytes. Move work into child tasks.`;
      this.#attempt.end(failed('step_limit', message, 'never'));
    }
    if (hung) void this.loaded.then(() => this.#suspendHung());
    return repeats.includes(true) || calls.some(({ id }) => id <= received);
  }

  answer(report: ExchangeReport): ExchangeAnswer | undefined {
    const { calls, waiting, hung } = report;
    if (this.#attempt.ended || hung) return undefined;
    const { received } = this.#remote.proxy;
    if ((calls.at(-1)?.id ?? 0) > received || waiting.some((id) => id > received)) {
      if (received === 0) this.#noteTakeOver();
      return { resend: true };
    }
    return this.#remote.answer(report);
  }

  /** Suspends the task before its next step. A step that has begun under another console is recorded first. */
  handOver(): void {
    if (!this.#remote.tries.listUnrequested().some(({ id, name }) => id === this.#findNextTry(name)))
      this.#attempt.handOver();
  }

  #noteTakeOver(): void {
    if (!this.#isTakenOver) this.#attempt.output.write('log', TAKE_OVER_NOTE);
    this.#isTakenOver = true;
  }

  /** Records the tries that have ended, and leaves the rest to a replay. */
  #suspendHung(): void {
    if (this.#attempt.ended) return;
    // Hand over first. Otherwise stopping a replay that collects `undo` functions would start those undos on the hung
    // worker.
    this.#attempt.handOver();
    this.#remote.pass?.stop();
    this.#remote.tries.giveUp();
  }

  /** Returns undefined if the step has its outcome. */
  #findNextTry(name: string): string | undefined {
    const { state = 'pending', failures = 0 } = this.#remote.pass?.entries.find(name) ?? {};
    return state === 'pending' ? toTryId(name, failures + 1) : undefined;
  }

  /** Abandons the attempt without a result. */
  close(): void {
    this.#isClosed = true;
    this.#attempt.stop('session_lost');
    this.#attempt.end(failed('worker_lost', 'The console no longer serves the attempt', 'policy'));
  }

  #onEnd(ended: AttemptResult): void {
    const malformed = ended.kind === 'succeeded' ? findMalformedTag(ended.result, 'result') : undefined;
    const result = malformed === undefined ? ended : failed('result_invalid', malformed, 'never');
    clearTimeout(this.#graceTimer);
    this.#loaded.resolve();
    if (!this.#isClosed) this.#options.onEnd({ ...result, startedAt: this.#options.startedAt });
  }

  get #timeoutLeftMs(): number {
    const { spec, startedAt } = this.#options;
    return Math.max(0, spec.timeoutMs - Math.max(0, Date.now() - startedAt));
  }

  #continueTimeout(): void {
    this.#attempt.stopTimeout();
    this.#attempt.startTimeout(this.#timeoutLeftMs);
  }

  #handBack(change: string, reader: 'handler' | 'undo'): void {
    // Wait for the journal: after a move between consoles, the worker's calls may arrive before it is loaded.
    void this.loaded
      .then(async () => {
        const pass = this.#remote.pass;
        if (pass === undefined) return;
        if (pass.undoesFor === undefined) return pass.leaveToOtherCode(change);
        if (reader === 'handler') return;
        // An undo cannot read its value. End the attempt directly: stopping the pass would wait for that undo and
        // record it as failed.
        const { journal } = this.#attempt;
        const entries = new JournalEntries(journal, pass.undoesFor.entries.all);
        this.#attempt.end(toSuspension(await handBack(change, { journal, entries, warn: pass.warn })));
      })
      .catch((error: unknown) => this.#attempt.endWithThrown(error));
  }

  #onStart({ entries }: DurablePass): void {
    if (this.#isClosed) return;
    this.#count(entries.all);
    this.#loaded.resolve();
  }

  #count(values: readonly unknown[]): void {
    const bytes = values.reduce<number>((sum, value) => sum + CALL_BYTES + estimateJsonSize(value), 0);
    this.bytes += bytes;
    this.#options.onBytes(bytes);
  }

  /** A permit outlives the console that asked for it. Its id derives from its try, so that the next console takes it over. */
  #ask(request: DurableRequest): Promise<DurableAnswer> {
    const { spec, requests } = this.#options;
    const toId = (id: number) => this.#permits.get(id) ?? id;
    if (request.do === 'load' && request.author !== undefined)
      return requests.journal(spec, { ...request, author: { ...request.author, isHosted: true } });
    if (request.do === 'release') return requests.journal(spec, { ...request, id: toId(request.id) });
    if (request.do === 'pause_permits') return requests.journal(spec, { ...request, ids: request.ids.map(toId) });
    if (request.do !== 'acquire') return requests.journal(spec, request);
    const tryId = this.#findNextTry(request.step) ?? toTryId(request.step, 1);
    const id = createHash('sha256').update(tryId).digest().readUIntBE(0, 6);
    this.#permits.set(request.id, id);
    const granted = requests.journal(spec, { ...request, id });
    // A try that the worker has already begun was admitted by the previous console. Waiting for the permit again could
    // suspend the task and lose the try's result.
    return this.#remote.tries.isBegun(tryId) ? Promise.resolve({ kind: 'done' }) : granted;
  }
}
