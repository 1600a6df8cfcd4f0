import type { RecipeEvents } from '../recipe/recipe-events.ts';
import type { LossReason } from './contender.ts';

/** `lost`: another client may hold the lock by now. `lost` and `released` are terminal. */
export type LeaseState = 'held' | 'lost' | 'released';

/** Events emitted by a `Lease`. */
export type LeaseEvent =
  /** The lease is no longer safe to use. Emitted before the session can expire on the server. */
  | { readonly kind: 'lost'; readonly reason: LossReason; readonly cause?: unknown }
  /** Another client requested revocation. Finish the work and release the lease. */
  | { readonly kind: 'revocation_asked' };

/** A held lock or semaphore permit, valid until it is released or lost. */
export interface Lease {
  /** The path of the holder's znode. */
  readonly path: string;
  /**
   * The fencing token, which increases with each holder. Send it with every write to the protected resource, and have
   * the resource reject tokens lower than the highest it has seen.
   */
  readonly fence: number;
  /** The current state. Checks the session deadline, so a process that was paused too long sees `lost`. */
  readonly state: LeaseState;
  /** Whether revocation has been requested, possibly before the lease was granted. */
  readonly revocation: 'none' | 'asked';
  /** Aborted when the lease is lost, but not when it is released. */
  readonly signal: AbortSignal;
  readonly events: RecipeEvents<LeaseEvent>;
  /**
   * Releases the lease. Takes at most two seconds. While disconnected it returns at once, and the lock is freed on
   * reconnect or session expiry. Idempotent.
   */
  release(): Promise<void>;
}
