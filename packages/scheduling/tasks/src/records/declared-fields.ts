import type { TaskSpec } from './task-spec.ts';

/** The fields that a task takes from its handler if it has no value of its own. */
export const PLAIN_FIELDS = ['memoryMb', 'needs', 'startWithinMs', 'deadlineMs', 'retainMs'] as const;

/** The options that the primary stores in a spec, under the names of both the option and the field. */
export const DECLARED_FIELDS = [
  ...PLAIN_FIELDS,
  ...(['queue', 'priority', 'fairnessKey', 'keys', 'cost', 'on', 'tags'] as const),
] as const;

/** How the tasks of a batch handler are grouped. */
export interface BatchPolicy {
  /** The most tasks in one call. */
  readonly size: number;
  /** How long a task waits for others to join it. */
  readonly waitMs: number;
  /** The tag whose value the tasks of a call share. */
  readonly by?: string;
}

/** What a worker declares for one handler. */
export interface DeclaredOptions extends Partial<Pick<TaskSpec, (typeof DECLARED_FIELDS)[number]>> {
  readonly keepOrder?: false;
  readonly delayMs?: number;
  /** Present for a batch handler. It changes no spec. */
  readonly batch?: BatchPolicy;
}
