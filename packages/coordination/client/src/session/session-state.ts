import { unreachable } from '@reeve/base';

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

/** The transition table: `nextState[state][event]`. */
export const nextState: Readonly<Record<SessionState, Readonly<Record<SessionEvent, SessionState>>>> = {
  connecting: {
    connected: 'connected',
    disconnected: 'connecting',
    expired: 'expired',
    auth_rejected: 'auth_failed',
    closed: 'closed',
  },
  connected: {
    connected: 'connected',
    disconnected: 'suspended',
    expired: 'expired',
    auth_rejected: 'auth_failed',
    closed: 'closed',
  },
  suspended: {
    connected: 'connected',
    disconnected: 'suspended',
    expired: 'expired',
    auth_rejected: 'auth_failed',
    closed: 'closed',
  },
  expired: final('expired'),
  closed: final('closed'),
  auth_failed: final('auth_failed'),
};

/** Whether the state is terminal. */
export function isFinal(state: SessionState): state is 'expired' | 'closed' | 'auth_failed' {
  return state === 'expired' || state === 'closed' || state === 'auth_failed';
}

/** Returns the error code that requests fail with in a terminal state. */
export function toErrorCode(
  state: 'expired' | 'closed' | 'auth_failed',
): 'session_expired' | 'client_closed' | 'auth_failed' {
  switch (state) {
    case 'expired':
      return 'session_expired';
    case 'closed':
      return 'client_closed';
    case 'auth_failed':
      return 'auth_failed';
    default:
      return unreachable(state);
  }
}

function final(state: SessionState): Readonly<Record<SessionEvent, SessionState>> {
  return { connected: state, disconnected: state, expired: state, auth_rejected: state, closed: state };
}
