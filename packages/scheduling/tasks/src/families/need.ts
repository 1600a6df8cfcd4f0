/** A task that reads the outcome of another: its parent, or a task that has joined it. */
export interface Reader {
  readonly isFinished: boolean;
  /** Whether it is a durable task or a workflow, whose replays and retries reuse its children. */
  readonly isResumable: boolean;
}

/**
 * Why a finished task is still needed. `replay`: without it, an unfinished task would repeat work that must not be
 * repeated. `attempt`: the next attempt of a plain parent would submit it again. `retry`: a manual retry would reuse it.
 */
export type Need = 'replay' | 'attempt' | 'retry';

/** Retention keeps a task that has any need. A deletion skips `replay`, and makes a retry that needs the task fail. */
export function findNeed(
  { isFinished, isResumable }: Reader,
  task: { readonly isJoined?: boolean; readonly isOnce?: boolean } = {},
): Need | undefined {
  if (isFinished) return isResumable ? 'retry' : undefined;
  return isResumable || task.isJoined || task.isOnce ? 'replay' : 'attempt';
}
