import { type AttemptResult, toFailure } from '@reeve/attempts/attempt/attempt-result';
import { measureJson } from '@reeve/base';
import type { Outcome, TaskError, TaskId } from '@reeve/tasks';

/** How the task of one shard or host finished. */
export interface PartOutcome {
  readonly outcome: Outcome;
  /** Missing if the task could not be submitted. */
  readonly taskId?: TaskId;
  readonly result?: unknown;
  readonly message?: string | undefined;
  readonly undoFailed?: true | undefined;
}

export interface FanOutResultsOptions {
  /** The shard indexes or hosts, in order. */
  readonly names: readonly string[];
  readonly isCommand: boolean;
  readonly resultBytesMax: number;
  readonly log: (line: string) => void;
}

/** These limits keep the error of a failed fan-out well below the size limit of a status. */
const MESSAGES_MAX = 20;
const MESSAGE_CHARACTERS_MAX = 500;
const HOSTS_LISTED_MAX = 1_000;
/** Room in a status for the fields beside the result. */
const STATUS_BYTES = 4 * 1024;

/** Collects the outcomes of the parts of a fan-out in bounded memory, and builds its result. */
export class FanOutResults {
  readonly #options: FanOutResultsOptions;
  readonly #outcomes = new Map<string, PartOutcome>();
  #resultBytes = 0;
  #failures = 0;
  #hasFailedUndo = false;

  constructor(options: FanOutResultsOptions) {
    this.#options = options;
  }

  /** Whether the undo of a part did not complete. */
  get hasFailedUndo(): boolean {
    return this.#hasFailedUndo;
  }

  add(name: string, { result, message, undoFailed, ...part }: PartOutcome): void {
    if (undoFailed) this.#hasFailedUndo = true;
    this.#resultBytes += measureJson(result) + 1;
    if (part.outcome !== 'succeeded') this.#failures += 1;
    const isExplained = message !== undefined && this.#failures <= MESSAGES_MAX;
    const outcome = {
      ...part,
      ...(result !== undefined && this.#fits(this.#resultBytes) && { result }),
      ...(isExplained && { message: message.slice(0, MESSAGE_CHARACTERS_MAX) }),
    };
    this.#outcomes.set(name, outcome);
    if (isExplained) this.#options.log(describe(name, outcome));
  }

  /** Succeeds with the results in shard order. Output of commands that does not fit is left with their own tasks. */
  ofShards(): AttemptResult {
    const { names, isCommand, resultBytesMax, log } = this.#options;
    if (this.#failures > 0) return toFailure(this.#toError('shard'), 'never');
    if (this.#fits(this.#resultBytes))
      return { kind: 'succeeded', result: names.map((name) => this.#outcomes.get(name)?.result ?? null) };
    if (!isCommand) {
      const message = `Every shard succeeded, but their results have ${this.#resultBytes} bytes in total, which does not fit into a status of ${resultBytesMax}. Return smaller results.`;
      return toFailure({ code: 'result_invalid', message }, 'never');
    }
    log('The output of the shards is too large for one result; read it from their tasks.');
    return { kind: 'succeeded', result: names.map(() => ({ exitCode: 0 })) };
  }

  /** Maps each host to its outcome, and to its result if all results fit. */
  ofHosts(skipped: readonly string[]): AttemptResult {
    const { names, log } = this.#options;
    const hosts = [
      ...names.map((name) => [name, this.#outcomes.get(name) as PartOutcome] as const),
      ...skipped.map((name) => [name, { outcome: 'skipped', message: 'its workers are draining' }] as const),
    ];
    const brief = hosts.map(
      ([name, { outcome, message }]) => [name, { outcome, ...(message && { message }) }] as const,
    );
    if (this.#failures > 0) {
      const listed = brief.length <= HOSTS_LISTED_MAX ? brief : brief.filter(([, one]) => one.outcome !== 'succeeded');
      return toFailure(
        { ...this.#toError('host'), hosts: Object.fromEntries(listed.slice(0, HOSTS_LISTED_MAX)) },
        'never',
      );
    }
    const result = Object.fromEntries<object>(hosts);
    if (this.#fits(this.#resultBytes) && this.#fits(measureJson(result))) return { kind: 'succeeded', result };
    log('The results of the hosts are too large for one result; read them from their tasks.');
    return { kind: 'succeeded', result: Object.fromEntries(brief) };
  }

  #fits(bytes: number): boolean {
    const { resultBytesMax } = this.#options;
    return bytes <= resultBytesMax - Math.min(STATUS_BYTES, resultBytesMax / 2);
  }

  #toError(noun: 'shard' | 'host'): TaskError {
    const [name = '', first] = [...this.#outcomes].find(([, { outcome }]) => outcome !== 'succeeded') ?? [];
    const count = `${this.#failures} of ${this.#outcomes.size} ${noun}s did not succeed`;
    const message = `${count}; ${noun} ${describe(name, first as PartOutcome)}`;
    return { code: 'step_failed', message, steps: { [`${noun}s`]: { state: 'failed' } } };
  }
}

function describe(name: string, { outcome, taskId, message }: PartOutcome): string {
  return `${name}${taskId === undefined ? '' : `, task ${taskId}`}: ${message ?? outcome}`;
}
