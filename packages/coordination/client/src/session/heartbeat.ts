/** Timestamps of the latest activity on a connection, in milliseconds. */
export interface ConnectionActivity {
  readonly sentAt: number;
  readonly receivedAt: number;
  /** When the oldest unanswered ping was sent. */
  readonly pingSentAt: number | undefined;
  /** The earliest time at which the server could expire the session. */
  readonly deadline: number;
  /** The size of the oldest unanswered request. The server sends nothing until all of it has arrived. */
  readonly uploadBytes: number;
  /** Whether the client knows another server to move to. */
  readonly hasAlternative: boolean;
}

/** With another server to move to: the shares of the session timeout before a ping and for its answer, and their minimum. */
const QUIET = { share: 0.1, minMs: 1_000 } as const;
const ANSWER = { share: 0.2, minMs: 2_000 } as const;
/** Past the session deadline: the share of the session timeout without data after which the client disconnects. */
const OVERDUE_SHARE = 0.1;
/** A request above this size may take noticeable time to upload, at no less than this rate (1 Mbit/s). */
const UPLOAD = { bytesMin: 64 * 1024, bytesPerMs: 125 } as const;

/**
 * Decides whether to ping or disconnect. The client pings after a third of the session timeout without traffic in one
 * direction. It disconnects after another third without a response, which leaves a third to reach another server.
 *
 * A client of an ensemble leaves a silent server sooner, in about the time that the ensemble needs to replace a leader.
 *
 * Silence is measured from the ping: a stalled process has sent nothing, so it cannot expect a response.
 *
 * A connection that delivers data is kept, and pinged even if earlier pings are unanswered: their answers may be behind a
 * long reply, and the server must keep hearing from the client. Data does not advance the session deadline, because it
 * may have left the server long ago. Past that deadline, the client leaves as soon as the data stops, because only a
 * server can confirm expiry.
 */
export function heartbeat(activity: ConnectionActivity, timeoutMs: number, now: number): 'nothing' | 'ping' | 'cut' {
  if (now >= cutAt(activity, timeoutMs)) return 'cut';
  return now >= pingAt(activity, timeoutMs) ? 'ping' : 'nothing';
}

function pingAt({ sentAt, receivedAt, pingSentAt, hasAlternative }: ConnectionActivity, timeoutMs: number): number {
  if (pingSentAt !== undefined) return sentAt + timeoutMs / 3;
  return Math.min(sentAt, receivedAt) + toWaitMs(hasAlternative ? QUIET : undefined, timeoutMs);
}

function cutAt(activity: ConnectionActivity, timeoutMs: number): number {
  const { receivedAt, pingSentAt, deadline, uploadBytes, hasAlternative } = activity;
  const overdueAt = Math.max(deadline, receivedAt + timeoutMs * OVERDUE_SHARE);
  if (pingSentAt === undefined) return overdueAt;
  const uploadMs = Math.max(0, uploadBytes - UPLOAD.bytesMin) / UPLOAD.bytesPerMs;
  const silentAt = Math.max(pingSentAt, receivedAt) + toWaitMs(hasAlternative ? ANSWER : undefined, timeoutMs);
  // However large the request, another server must be reachable before the session expires.
  const leaveAt = hasAlternative ? receivedAt + (timeoutMs * 2) / 3 : Number.POSITIVE_INFINITY;
  return Math.min(overdueAt, Math.max(silentAt, Math.min(silentAt + uploadMs, leaveAt)));
}

function toWaitMs(sooner: { readonly share: number; readonly minMs: number } | undefined, timeoutMs: number): number {
  return Math.min(timeoutMs / 3, sooner === undefined ? timeoutMs : Math.max(sooner.minMs, timeoutMs * sooner.share));
}

/** The timer interval while requests are pending, in milliseconds. Short enough to enforce their deadlines. */
export function tickMs(timeoutMs: number): number {
  return Math.max(5, Math.min(100, Math.round(timeoutMs / 20)));
}

/** The timer interval of an idle connection, in milliseconds. Capped so that a resumed process notices soon. */
export function idleTickMs(activity: ConnectionActivity, timeoutMs: number, now: number): number {
  const leftMs = Math.min(pingAt(activity, timeoutMs), cutAt(activity, timeoutMs)) - now;
  return Math.max(tickMs(timeoutMs), Math.min(2_000, timeoutMs / 5, Math.ceil(leftMs)));
}
