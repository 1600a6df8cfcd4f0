import { HANDLER_SOURCE } from '@reeve/sdk/in-handler';
import type { CodeStamp } from '@reeve/tasks/journal';
import { toHash } from './order-log.ts';

interface Source {
  readonly text: string;
  readonly hash: string | undefined;
}

export interface CodeIdentityOptions {
  readonly release: string | undefined;
  /** The function of the handler. */
  readonly run: object | undefined;
  /** Stands for the handler and everything that it calls, if the host knows that they do not change. */
  readonly codeId: string | undefined;
}

const NO_SOURCE: Source = { text: '', hash: undefined };
const sources = new WeakMap<object, Source>();

/** Tells the records of the running code from those of other code. */
export class CodeIdentity {
  /** What this code adds to its records. */
  readonly stamp: CodeStamp;
  readonly #text: string;
  /** Whether the stamp also changes with the functions that the handler calls. */
  readonly #coversHelpers: boolean;

  constructor({ release, run, codeId }: CodeIdentityOptions) {
    const { text, hash } = run === undefined ? NO_SOURCE : readSource(run);
    const sourceHash = codeId ?? hash;
    this.stamp = { ...(release !== undefined && { release }), ...(sourceHash !== undefined && { sourceHash }) };
    this.#text = text;
    this.#coversHelpers = (release ?? codeId) !== undefined;
  }

  /** Whether the code that made a record is known to have had the call `changed(name)`. */
  hadCall(record: CodeStamp | undefined, name: string): boolean {
    if (record === undefined || record.release !== this.stamp.release || record.sourceHash !== this.stamp.sourceHash)
      return false;
    if (this.#coversHelpers) return true;
    return (
      record.sourceHash !== undefined && ["'", '"', '`'].some((quote) => this.#text.includes(quote + name + quote))
    );
  }
}

/** A handler that does not mention `changed` gets no hash, so its records stay small. */
function readSource(run: object): Source {
  let source = sources.get(run);
  if (source === undefined) {
    const text = String(HANDLER_SOURCE in run ? run[HANDLER_SOURCE] : run);
    source = /\bchanged\b/.test(text) ? { text, hash: toHash(text) } : NO_SOURCE;
    sources.set(run, source);
  }
  return source;
}
