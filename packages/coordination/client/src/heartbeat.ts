/** Timestamps of the latest activity on a connection, in milliseconds. */
export interface ConnectionActivity {
  readonly sentAt: number;
  readonly receivedAt: number;
  /** When the outstanding ping was sent. */
  readonly pingSentAt: number | undefined;
  /** The earliest time at which the server could expire the session. */
  readonly deadline: number;
}

/**
 * Decides whether to ping or disconnect. The client pings after a third of the session timeout without traffic in one
 * direction. It disconnects after another third without a response, which leaves a third to reach another server. It
 * also disconnects at the session deadline, because only a server can confirm expiry.
 *
 * Silence is measured from the ping: a stalled process has sent nothing, so it cannot expect a response.
 */
export function heartbeat(activity: ConnectionActivity, timeoutMs: number, now: number): 'nothing' | 'ping' | 'cut' {
  if (now >= activity.deadline) return 'cut';
  if (now < dueAt(activity, timeoutMs)) return 'nothing';
  return activity.pingSentAt === undefined ? 'ping' : 'cut';
}

/** When the connection will have been silent for a third of the timeout. */
function dueAt({ sentAt, receivedAt, pingSentAt }: ConnectionActivity, timeoutMs: number): number {
  const quietSince = pingSentAt === undefined ? Math.min(sentAt, receivedAt) : Math.max(pingSentAt, receivedAt);
  return quietSince + timeoutMs / 3;
}

/** The timer interval while requests are pending, in milliseconds. Short enough to enforce their deadlines. */
export function tickMs(timeoutMs: number): number {
  return Math.max(5, Math.min(100, Math.round(timeoutMs / 20)));
}

/** The timer interval of an idle connection, in milliseconds. Capped so that a resumed process notices soon. */
export function idleTickMs(activity: ConnectionActivity, timeoutMs: number, now: number): number {
  const leftMs = Math.min(dueAt(activity, timeoutMs), activity.deadline) - now;
  return Math.max(tickMs(timeoutMs), Math.min(2_000, timeoutMs / 5, Math.ceil(leftMs)));
}
