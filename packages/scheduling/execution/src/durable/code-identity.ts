import { HANDLER_SOURCE } from '@reeve/sdk/in-handler';
import type { CodeStamp } from '@reeve/tasks/journal';
import { toHash } from './order-log.ts';

interface Source {
  /** The names that stand literally in its `changed()` calls. */
  readonly changes: ReadonlySet<string | undefined>;
  readonly hash: string | undefined;
}

/** What a worker in another language reports about the text of a handler that calls `changed()`. */
export interface HandlerSource {
  readonly changes: readonly string[];
  readonly hash: string;
}

export interface CodeIdentityOptions {
  readonly release: string | undefined;
  /** The function of the handler. */
  readonly run: object | undefined;
  /** Replaces the text of `run`. */
  readonly source?: HandlerSource | undefined;
  /** Stands for the handler and everything that it calls, if the host knows that they do not change. */
  readonly codeId: string | undefined;
}

const NO_SOURCE: Source = { changes: new Set(), hash: undefined };
/** Also matches `changed2(…)`, because a bundler may rename a destructured `changed`. */
const LITERAL_CALL = /\bchanged\d*\(\s*(['"`])(.*?)\1\s*[,)]/g;
const sources = new WeakMap<object, Source>();
/** The names that each handler has passed to `changed()` in this process, for any task. They include the calls of its helpers. */
const observedCalls = new WeakMap<object, Set<string>>();
const OBSERVED_CALLS_MAX = 1_000;

/** Tells the records of the running code from those of other code. */
export class CodeIdentity {
  /** What this code adds to its records. */
  readonly stamp: CodeStamp;
  readonly #changes: Source['changes'];
  /** Whether the stamp also changes with the functions that the handler calls. */
  readonly #coversHelpers: boolean;
  readonly #run: object | undefined;

  constructor({ release, run, source, codeId }: CodeIdentityOptions) {
    const { changes, hash } = source ?? (run === undefined ? NO_SOURCE : readSource(run));
    const sourceHash = codeId ?? hash;
    this.stamp = { ...(release !== undefined && { release }), ...(sourceHash !== undefined && { sourceHash }) };
    this.#changes = new Set(changes);
    this.#coversHelpers = (release ?? codeId) !== undefined;
    this.#run = run && findFunction(run);
  }

  noteCall(name: string): void {
    if (this.#run === undefined) return;
    const names = observedCalls.get(this.#run) ?? new Set();
    if (names.size < OBSERVED_CALLS_MAX) observedCalls.set(this.#run, names.add(name));
  }

  /** Whether this code is known to have the call `changed(name)` that has recorded an answer. */
  hasCall(answer: CodeStamp, name: string): boolean {
    const isObserved = this.#run !== undefined && observedCalls.get(this.#run)?.has(name) === true;
    return isObserved || this.#changes.has(name) || this.hadCall(answer, name);
  }

  /** Whether the code that made a record is known to have had the call `changed(name)`. */
  hadCall(record: CodeStamp | undefined, name: string): boolean {
    if (record === undefined || record.sourceHash !== this.stamp.sourceHash) return false;
    return this.#changes.has(name) || (this.#coversHelpers && record.release === this.stamp.release);
  }
}

/** The function as its author wrote it, without the wrappers of the SDK. */
function findFunction(run: object): object {
  return HANDLER_SOURCE in run ? (run[HANDLER_SOURCE] as object) : run;
}

/** A handler without a literal `changed()` call gets no hash, so its records stay small. */
function readSource(run: object): Source {
  let source = sources.get(run);
  if (source === undefined) {
    const text = String(findFunction(run));
    const changes = new Set([...text.matchAll(LITERAL_CALL)].map(([, , name]) => name));
    source = changes.size === 0 ? NO_SOURCE : { changes, hash: toHash(text) };
    sources.set(run, source);
  }
  return source;
}
