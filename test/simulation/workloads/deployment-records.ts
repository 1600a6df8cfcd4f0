/* What the stories of deployments and repairs record for their checkers. */
import type { Moment } from '../history.ts';

/** What a task does before or after the point of the change. */
export const STAGES = ['nothing', 'step', 'sleep', 'signal', 'child', 'backoff'] as const;

export interface Checkout {
  readonly before: (typeof STAGES)[number];
  readonly after: (typeof STAGES)[number];
  readonly ms: number;
}

/** One pass through either version of the handler. */
export interface CheckoutPass {
  readonly taskId: string;
  readonly payload: Checkout;
  readonly attempt: number;
  readonly isNew: boolean;
  readonly start: Moment;
  /** When the old code got to the point, or the new code had its answer. */
  passed?: Moment;
  answer?: boolean;
  /** The names of the steps that it has executed. */
  readonly executed: string[];
}

/** The state of the code that workers load when they start. */
export interface Deployments {
  isDeployed: boolean;
  readonly passes: CheckoutPass[];
}

/** The steps of the handler that is repaired. Each is followed by a child with the same name. */
export const REPAIR_STEPS = ['one', 'two', 'three'] as const;

/** The execution of a step, or a child that a pass has got. */
export interface RepairEffect {
  readonly taskId: string;
  readonly step: string;
  readonly kind: 'step' | 'child';
  /** The idempotency key, or the child's id. */
  readonly key: string;
}
