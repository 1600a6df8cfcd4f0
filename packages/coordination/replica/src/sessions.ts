import { invariant } from '@reeve/base';
import { SESSION_OVER } from '@reeve/tree';
import { type SessionId, sessionIdOf } from '@reeve/wire';
import type { MemberId } from '@reeve/zab';
import type { ConnectionId } from './event.ts';

/** An open session, as tracked by the member that serves or expires it. */
export interface Session {
  readonly id: SessionId;
  timeoutMs: number;
  /** The time of its last activity, on the clock of `Sessions`. */
  lastHeardMs: number;
  /**
   * `closing` once its close is proposed; it accepts no more requests. `over` while it waits for its close to be
   * proposed or continued.
   */
  phase: 'open' | 'over' | 'closing';
  /** Its local connection. */
  connection: ConnectionId | undefined;
  /** The member that serves it, as far as the leader knows. */
  owner: MemberId | undefined;
}

/**
 * The session table and its expiry clock. The clock follows step time, but never moves backwards or by more than
 * `stepMsMax` at once. So neither a jump of the system clock nor a pause of this process expires a session.
 */
export class Sessions {
  readonly #byId = new Map<SessionId, Session>();
  readonly #stepMsMax: number;
  #nextId: SessionId;
  #elapsedMs = 0;
  #lastNow: number | undefined;

  constructor(firstId: SessionId, stepMsMax: number) {
    this.#nextId = firstId;
    this.#stepMsMax = stepMsMax;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** The clock of `lastHeardMs`. */
  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  get(id: SessionId): Session | undefined {
    return this.#byId.get(id);
  }

  values(): MapIterator<Session> {
    return this.#byId.values();
  }

  /** Advances the clock. Returns the elapsed time that was not counted. */
  advance(now: number): number {
    const step = Math.max(now - (this.#lastNow ?? now), 0);
    const counted = Math.min(step, this.#stepMsMax);
    this.#elapsedMs += counted;
    this.#lastNow = now;
    return step - counted;
  }

  /** Returns an id that no open session has. */
  newId(): SessionId {
    let id = this.#nextId;
    while (this.#byId.has(id)) id = successor(id);
    this.#nextId = successor(id);
    return id;
  }

  /** Opens a session, or returns it if it is already open. */
  open(id: SessionId, timeoutMs: number): Session {
    const known = this.#byId.get(id);
    if (known !== undefined) return known;
    const lastHeardMs = this.#elapsedMs;
    const phase = timeoutMs === SESSION_OVER ? 'over' : 'open';
    const session: Session = { id, timeoutMs, lastHeardMs, phase, connection: undefined, owner: undefined };
    this.#byId.set(id, session);
    return session;
  }

  /** Replaces the table with the given open sessions, each disconnected and with a full timeout. */
  reset(open: ReadonlyMap<SessionId, number>): void {
    this.#byId.clear();
    for (const [id, timeoutMs] of open) this.open(id, timeoutMs);
  }

  remove(id: SessionId): void {
    this.#byId.delete(id);
  }

  /** Records activity on a session. */
  touch(session: Session): void {
    session.lastHeardMs = this.#elapsedMs;
  }

  /** Restarts the timeout of every session. */
  touchAll(): void {
    for (const session of this.#byId.values()) this.touch(session);
  }

  /** Returns up to `countMax` sessions that have timed out or are waiting to be closed. */
  expired(countMax: number): Session[] {
    const expired: Session[] = [];
    for (const session of this.#byId.values()) {
      if (expired.length === countMax) break;
      if (session.phase === 'closing') continue;
      const isExpired = this.#elapsedMs - session.lastHeardMs > session.timeoutMs;
      if (isExpired || session.phase === 'over') expired.push(session);
    }
    return expired;
  }
}

const HALF = 8;

function successor(id: SessionId): SessionId {
  const high = Number.parseInt(id.slice(0, HALF), 16);
  const low = Number.parseInt(id.slice(HALF), 16);
  invariant(high < 0xffffffff || low < 0xffffffff, 'session ids do not run out');
  return low === 0xffffffff ? sessionIdOf(high + 1, 0) : sessionIdOf(high, low + 1);
}
