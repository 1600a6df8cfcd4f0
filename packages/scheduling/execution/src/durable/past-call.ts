import type { Trace } from './code-lookup/index.ts';

/** The parts of a name that vary between the jobs of a batch: a UUID, or a word with a digit. */
const NAME_DATA = /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b|(?<![a-z\d])[a-z]*\d[a-z\d]*/gi;

/**
 * A call that the handler has made on its context. Its times are ticks of a counter that each start and end advances.
 */
export interface PastCall {
  readonly step: string | undefined;
  /** The key, if the call is a submit. */
  readonly child: string | undefined;
  /** The name, if the call is a signal wait. */
  readonly wait: string | undefined;
  /** The function of a step, or the handler of a child. */
  readonly work: unknown;
  readonly startedAt: number;
  /** The last call whose failure the handler had received by then. */
  readonly lastFailure: PastCall | undefined;
  /** The entry name of the last step or call about children that had failed by then. */
  readonly failedEntry: string | undefined;
  /** Only steps, submits and `changed()` calls have one. */
  readonly trace: Trace | undefined;
  /** The trace of a wait for children. */
  waitTrace?: Trace | undefined;
  endedAt?: number;
  /** The error that the call rejected with, followed for `all()` by the errors of its other failed items. */
  errors?: readonly unknown[];
  /** Whether the handler was awaiting the call when it rejected. */
  wasAwaited?: boolean;
}

export function toNamePattern(name: string): string {
  return name.replace(NAME_DATA, '#');
}

export function toNames(calls: readonly PastCall[]): readonly string[] {
  return calls.flatMap(({ step, wait }) => step ?? wait ?? []);
}
