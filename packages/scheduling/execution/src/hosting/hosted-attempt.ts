import { createHash } from 'node:crypto';
import { deferred, type Logger } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { findMalformedTag, STORED_FORMS } from '@reeve/base/values';
import { findFinalFailure } from '@reeve/run-log';
import { durableHandler } from '@reeve/sdk/handlers';
import { estimateJsonSize, type JournalEntry, toUnreadableChange } from '@reeve/tasks';
import { PAYLOAD_ENTRY, parseChildEntryName, REPLAY_BYTES_MAX } from '@reeve/tasks/journal';
import { type AttemptResult, failed, toFailure, toSuspension } from '../attempt/attempt-result.ts';
import { type AttemptRequests, type AttemptSpec, toRunMessage } from '../attempt/attempt-spec.ts';
import { RESERVED_PREFIX } from '../durable/arguments.ts';
import { handBack } from '../durable/hand-back.ts';
import { JournalEntries } from '../durable/journal-entries.ts';
import type { Replay } from '../durable/replay.ts';
import { StepExecution } from '../durable/step-execution.ts';
import type { DurableAnswer, DurableRequest } from '../durable-rpc/durable-messages.ts';
import { type HostedHandler, runHandler } from '../handler/run-handler.ts';
import { RunningAttempt } from '../handler/running-attempt.ts';
import { writeToWorkerLog } from '../handler/task-logger.ts';
import { serveRequest } from '../pool/serve-request.ts';
import {
  type CallAnswer,
  type ExchangeAnswer,
  type ExchangeHost,
  type ExchangeReport,
  START_CALL,
} from './exchange.ts';
import { HostedPace } from './hosted-pace.ts';
import { ProxyHandler } from './proxy-handler.ts';
import { RemoteTries, toTryId } from './remote-tries.ts';

/** Larger outcomes are not sent ahead, and cost a poll each. */
const RECORDED_BYTES_MAX = 1024 * 1024;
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
  readonly #tries: RemoteTries;
  readonly #proxy: ProxyHandler;
  readonly #loaded = deferred<void>();
  /** The ids of permits as the worker session knows them, by the engine's. */
  readonly #permits = new Map<number, number>();
  #replay: Replay | undefined;
  #start: CallAnswer | undefined;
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
        options.requests.child(spec, request.do === 'submit' ? { ...request, trace: this.#proxy.trace } : request),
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
    this.#tries = new RemoteTries(onChange);
    // Fail the replay, not the pass that runs the undos. The replay repeats the misuse that failed the task, and the
    // worker's report of it may arrive after the undos have begun.
    const onMisuse = (error: Error) => (this.#replay?.undoesFor ?? this.#replay)?.fail(error);
    const pace = new HostedPace(attempt.journal);
    this.#proxy = new ProxyHandler({
      attempt,
      tries: this.#tries,
      onAnswer: onChange,
      onMisuse,
      onUnreadable: (subject, reader) => this.#handBack(toUnreadableChange(subject), reader),
      onGivenUp: () => StepExecution.findCaller(this.#replay as Replay)?.discard(),
      onAdopt: () => this.#continueTimeout(),
      takeOverTimeout: () => StepExecution.findCaller(this.#replay as Replay)?.takeOverTimeout(),
      onUndoable: () => StepExecution.findCaller(this.#replay as Replay)?.extendGrace(UNDOABLE_GRACE_MS),
      awaitHandler: (arrived) => pace.awaitHandler(this.#replay?.undoesFor ?? (this.#replay as Replay), arrived),
    });
    attempt.onAbort = (error) => {
      this.#graceTimer = setTimeout(() => attempt.end(toFailure(error)), graceMs);
    };
    const proxy = durableHandler({ run: (_: unknown, context) => this.#proxy.run(context) });
    const timeoutLeftMs = Math.min(spec.timeoutMs, Math.max(CATCH_UP_MS, this.#timeoutLeftMs));
    const replayHooks = { timeoutLeftMs, pace, onPass: (replay: Replay) => this.#onPass(replay) };
    runHandler(
      attempt,
      new Map([[attempt.handler, Object.assign(proxy, { replayHooks }) as unknown as HostedHandler]]),
    );
    void Promise.resolve(attempt.result()).then((result) => this.#onEnd(result));
  }

  /** Resolves once the journal is loaded, so that the session knows which steps a failure has to undo. */
  get loaded(): Promise<void> {
    return this.#loaded.promise;
  }

  receive({ calls, tries, hung }: ExchangeReport): boolean {
    if (this.#attempt.ended) return false;
    const { received } = this.#proxy;
    const repeats = tries.map((report) => this.#tries.receive(report));
    for (const call of calls) this.#proxy.add(call);
    const added = [
      ...calls.filter(({ id }) => id > received && id <= this.#proxy.received),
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

  answer({ calls, waiting, tries: reported, hung }: ExchangeReport): ExchangeAnswer | undefined {
    if (this.#attempt.ended || hung) return undefined;
    const { received, lastAnswer } = this.#proxy;
    if ((calls.at(-1)?.id ?? 0) > received || waiting.some((id) => id > received)) {
      if (received === 0) this.#noteTakeOver();
      return { resend: true };
    }
    const answers = [this.#start, lastAnswer].flatMap((answer) =>
      answer && waiting.includes(answer.id) ? answer : [],
    );
    const tries = this.#tries.listRequests(reported);
    return answers.length + tries.length === 0 ? undefined : { answers, tries };
  }

  /** Suspends the task before its next step. A step that has begun under another console is recorded first. */
  handOver(): void {
    if (!this.#tries.listUnrequested().some(({ id, name }) => id === this.#findNextTry(name))) this.#attempt.handOver();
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
    this.#replay?.stop();
    this.#tries.giveUp();
  }

  /** Returns undefined if the step has its outcome. */
  #findNextTry(name: string): string | undefined {
    const { state = 'pending', failures = 0 } = this.#replay?.entries.find(name) ?? {};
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
        const replay = this.#replay;
        if (replay === undefined) return;
        if (replay.undoesFor === undefined) return replay.leaveToOtherCode(change);
        if (reader === 'handler') return;
        // An undo cannot read its value. End the attempt directly: stopping the pass would wait for that undo and
        // record it as failed.
        const { journal } = this.#attempt;
        const entries = new JournalEntries(journal, replay.undoesFor.entries.all);
        this.#attempt.end(toSuspension(await handBack(change, { journal, entries, warn: replay.warn })));
      })
      .catch((error: unknown) => this.#attempt.endWithThrown(error));
  }

  /**
   * Builds the answer to `START_CALL` for the first pass only. A second pass runs undos, and does not start the handler
   * again.
   */
  #onPass(replay: Replay): void {
    this.#replay = replay;
    if (this.#start !== undefined || this.#isClosed) return;
    this.#count(replay.entries.all);
    const undoing = findFinalFailure(replay.entries.all) && { isUndoing: true };
    this.#start = { id: START_CALL, value: { ...listRecorded(replay), ...describeStart(replay), ...undoing } };
    this.#loaded.resolve();
    this.#options.onChange();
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
    return this.#tries.isBegun(tryId) ? Promise.resolve({ kind: 'done' }) : granted;
  }
}

/** Release 1.3 has recorded the `changes` that a Python worker made to the payload, which only that worker interprets. */
function describeStart({ entries }: Replay): { hasBegun: boolean; payload?: { changes: unknown } } {
  const accepted = entries.find(PAYLOAD_ENTRY)?.value as { readonly changes?: unknown } | undefined;
  if (accepted !== undefined) return { hasBegun: true, payload: { changes: accepted.changes } };
  const isWork = (name: string) => !name.startsWith(RESERVED_PREFIX) || parseChildEntryName(name) !== undefined;
  return { hasBegun: entries.all.some(({ name }) => isWork(name)) };
}

/** The outcomes that any replay receives unchanged, so that the worker need not wait for them. */
function listRecorded({ entries }: Replay) {
  let room = RECORDED_BYTES_MAX;
  const omitted: string[] = [];
  const toRecorded = ({ name, kind, value, signal }: JournalEntry) => {
    const recorded = {
      name,
      kind,
      value: signal === undefined ? value : { name: signal.name, payload: signal.payload },
    };
    const bytes = estimateJsonSize(recorded, RECORDED_BYTES_MAX);
    if (bytes > room) {
      omitted.push(name);
      return [];
    }
    room -= bytes;
    return [recorded];
  };
  const recorded = entries.all
    .filter((entry) => entry.state === 'succeeded' && !entry.name.startsWith('reeve:'))
    .flatMap(toRecorded);
  return { recorded, omitted };
}
