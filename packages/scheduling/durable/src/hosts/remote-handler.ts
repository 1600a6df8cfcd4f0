import { findFinalFailure } from '@reeve/run-log';
import { durableHandler } from '@reeve/sdk-core/handlers';
import { estimateJsonSize, type JournalEntry } from '@reeve/tasks';
import { PAYLOAD_ENTRY, parseChildEntryName } from '@reeve/tasks/journal';
import { RESERVED_PREFIX } from '../calls/arguments.ts';
import type { ReplayHooks } from '../engine/durable-attempt.ts';
import type { DurablePass, Pace } from '../engine/durable-pass.ts';
import { StepExecution } from '../steps/step-execution.ts';
import { type CallAnswer, type ExchangeAnswer, type ExchangeReport, START_CALL } from './exchange.ts';
import { HostedPace } from './hosted-pace.ts';
import { ProxyHandler, type ProxyHandlerOptions } from './proxy-handler.ts';
import { RemoteTries } from './remote-tries.ts';
import type { HostedHandler } from './run-handler.ts';

/** Larger outcomes are not sent ahead, and cost a poll each. */
const RECORDED_BYTES_MAX = 1024 * 1024;

export interface RemoteHandlerOptions
  extends Pick<ProxyHandlerOptions, 'attempt' | 'onUnreadable' | 'onAdopt' | 'onUndoable' | 'takeOverTimeout'> {
  readonly pace: Pace;
  /** Called when the journal is loaded, and the handler may begin. */
  readonly onStart?: (pass: DurablePass) => void;
  /** Called when the engine begins to wait for the handler's next call. */
  readonly onAwait?: (arrived: Promise<void>) => void;
  /** Called when `answer` may have something new. */
  readonly onChange: () => void;
}

/** Connects the engine to a durable handler in another process, which reports its calls. */
export class RemoteHandler {
  readonly tries: RemoteTries;
  readonly proxy: ProxyHandler;
  /** The latest pass. */
  pass: DurablePass | undefined;
  readonly #options: RemoteHandlerOptions;
  readonly #pace: HostedPace;
  #start: CallAnswer | undefined;

  constructor(options: RemoteHandlerOptions) {
    const { onChange, onAwait } = options;
    this.#options = options;
    this.#pace = new HostedPace(options.pace);
    this.tries = new RemoteTries(onChange);
    // The replay, not the pass that runs the undos. The replay repeats the misuse that failed the task, and the
    // worker's report of it may arrive after the undos have begun.
    const findHandlerPass = () => this.pass?.undoesFor ?? this.pass;
    this.proxy = new ProxyHandler({
      ...options,
      tries: this.tries,
      onAnswer: onChange,
      onMisuse: (error) => findHandlerPass()?.fail(error),
      onGivenUp: () => this.step?.discard(),
      awaitHandler: (arrived) => {
        onAwait?.(arrived);
        return this.#pace.awaitHandler(findHandlerPass() as DurablePass, arrived);
      },
    });
  }

  /** The step whose function is calling. */
  get step(): StepExecution | undefined {
    return this.pass && StepExecution.findCaller(this.pass);
  }

  /** Returns the handler that the engine runs in place of the remote one. */
  toHandler(hooks: Pick<ReplayHooks, 'timeoutLeftMs'> = {}): HostedHandler {
    const handler = durableHandler({ run: (_: unknown, context) => this.proxy.run(context) });
    const replayHooks = { ...hooks, pace: this.#pace, onPass: (pass: DurablePass) => this.#onPass(pass) };
    return { ...handler, run: handler.run, replayHooks } as unknown as HostedHandler;
  }

  /** Returns for each try whether its report repeats something. */
  receive({ calls, tries }: ExchangeReport): boolean[] {
    const repeats = tries.map((report) => this.tries.receive(report));
    for (const call of calls) this.proxy.add(call);
    return repeats;
  }

  answer({ waiting, tries: reported }: ExchangeReport): ExchangeAnswer | undefined {
    const answers = [this.#start, this.proxy.lastAnswer].flatMap((answer) =>
      answer && waiting.includes(answer.id) ? answer : [],
    );
    const tries = this.tries.listRequests(reported);
    return answers.length + tries.length === 0 ? undefined : { answers, tries };
  }

  /**
   * Builds the answer to `START_CALL` for the first pass only. A second pass runs undos, and does not start the handler
   * again.
   */
  #onPass(pass: DurablePass): void {
    this.pass = pass;
    if (this.#start !== undefined) return;
    const undoing = findFinalFailure(pass.entries.all) && { isUndoing: true };
    this.#start = { id: START_CALL, value: { ...listRecorded(pass), ...describeStart(pass), ...undoing } };
    this.#options.onStart?.(pass);
    this.#options.onChange();
  }
}

/** Release 1.3 has recorded the `changes` that a Python worker made to the payload, which only that worker interprets. */
function describeStart({ entries }: DurablePass): { hasBegun: boolean; payload?: { changes: unknown } } {
  const accepted = entries.find(PAYLOAD_ENTRY)?.value as { readonly changes?: unknown } | undefined;
  if (accepted !== undefined) return { hasBegun: true, payload: { changes: accepted.changes } };
  const isWork = (name: string) => !name.startsWith(RESERVED_PREFIX) || parseChildEntryName(name) !== undefined;
  return { hasBegun: entries.all.some(({ name }) => isWork(name)) };
}

/** The outcomes that any replay receives unchanged, so that the worker need not wait for them. */
function listRecorded({ entries }: DurablePass) {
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
