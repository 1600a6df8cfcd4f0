/**
 * The client-side states of a session:
 *
 * ```
 *             connected          disconnected
 * connecting ──────────▶ connected ─────────▶ suspended
 *     │                   │    ▲                  │ │
 *     │                   │    └──── connected ───┘ │ expired
 *     │ auth_rejected     │                         ▼
 *     ├──────────────▶ auth_failed               expired
 *     │ closed
 *     └──────────▶ closed          (auth_rejected, expired and closed apply in every non-terminal state)
 * ```
 *
 * `connecting`: no session has been established yet. `suspended`: the client is disconnected, and the session may still
 * be alive; only a server can report that it has expired. `expired`, `closed` and `auth_failed` are terminal: create a
 * new client to get a new session.
 */
export type SessionState = 'connecting' | 'connected' | 'suspended' | 'expired' | 'closed' | 'auth_failed';

/** The inputs of the session state machine. */
export type SessionEvent =
  /** A server created or resumed the session. */
  | 'connected'
  /** The connection was lost, or a connection attempt failed. */
  | 'disconnected'
  /** A server reported that the session has expired, or responded with a different session. */
  | 'expired'
  /** A server rejected the credentials. */
  | 'auth_rejected'
  /** The application closed the session. */
  | 'closed';

const NEXT_STATES = {
  connected: 'connected',
  expired: 'expired',
  auth_rejected: 'auth_failed',
  closed: 'closed',
} as const;

/** Returns the state after an event. */
export function nextState(state: SessionState, event: SessionEvent): SessionState {
  if (isFinal(state)) return state;
  if (event !== 'disconnected') return NEXT_STATES[event];
  return state === 'connecting' ? state : 'suspended';
}

/** Whether the state is terminal. */
export function isFinal(state: SessionState): state is 'expired' | 'closed' | 'auth_failed' {
  return state === 'expired' || state === 'closed' || state === 'auth_failed';
}

/** The error code that requests fail with in each terminal state. */
export const FINAL_CODES = { expired: 'session_expired', closed: 'client_closed', auth_failed: 'auth_failed' } as const;
