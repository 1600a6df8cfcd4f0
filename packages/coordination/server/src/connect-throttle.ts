/** Settings of the token bucket for handshakes, modelled on ZooKeeper's `BlueThrottle`. */
export interface ConnectThrottleSettings {
  /** The bucket's capacity. */
  readonly tokensMax: number;
  /** Tokens added every `fillMs`. */
  readonly fillTokens: number;
  readonly fillMs: number;
  /** The cost of a new session in tokens, followed by the cost of resuming one. */
  readonly newSessionTokens: number;
  readonly renewalTokens: number;
  /** Random dropping of handshakes while tokens are scarce. Undefined disables it. */
  readonly drop: DropSettings | undefined;
}

/** How the drop probability adapts to the load. */
export interface DropSettings {
  /** The interval between adjustments. */
  readonly intervalMs: number;
  /** Added to the probability while the bucket is empty. */
  readonly increase: number;
  /** Subtracted while at most the fraction `relief` of the tokens is in use. */
  readonly decrease: number;
  readonly relief: number;
}

/** The offset of the session id in a handshake: after the length, protocol version, last zxid and timeout. */
const SESSION_ID_AT = 4 + 4 + 8 + 4;
const SESSION_ID_BYTES = 8;

/** Classifies a handshake from its first bytes. A malformed one counts as a new session, and is rejected later. */
export function classifyHandshake(bytes: Buffer): 'new_session' | 'renewal' | 'unknown' {
  const end = SESSION_ID_AT + SESSION_ID_BYTES;
  if (bytes.length < end) return bytes.readInt32BE(0) + 4 < end ? 'new_session' : 'unknown';
  return bytes.readBigInt64BE(SESSION_ID_AT) === 0n ? 'new_session' : 'renewal';
}

/** A token bucket that limits the rate of handshakes. */
export class ConnectThrottle {
  readonly #settings: ConnectThrottleSettings;
  /** Returns a number in [0, 1). */
  readonly #random: () => number;
  #tokens: number;
  #filledMs: number;
  #adjustedMs: number;
  #dropProbability = 0;

  /** @param nowMs monotonic time, on the same clock as in `admits` */
  constructor(settings: ConnectThrottleSettings, nowMs: number, random: () => number) {
    this.#settings = settings;
    this.#random = random;
    this.#tokens = settings.tokensMax;
    this.#filledMs = nowMs;
    this.#adjustedMs = nowMs;
  }

  /** Takes the tokens for a handshake, or returns `false` if it is throttled. */
  admits(handshake: 'new_session' | 'renewal', nowMs: number): boolean {
    const { tokensMax, fillTokens, fillMs, newSessionTokens, renewalTokens, drop } = this.#settings;
    const refill = ((nowMs - this.#filledMs) * fillTokens) / fillMs;
    this.#tokens = Math.min(this.#tokens + refill, tokensMax);
    this.#filledMs = nowMs;
    if (drop !== undefined && this.#isDropped(drop, nowMs)) return false;
    const needed = handshake === 'renewal' ? renewalTokens : newSessionTokens;
    if (this.#tokens < needed) return false;
    this.#tokens -= needed;
    return true;
  }

  #isDropped({ intervalMs, increase, decrease, relief }: DropSettings, nowMs: number): boolean {
    if (nowMs - this.#adjustedMs > intervalMs) {
      this.#adjustedMs = nowMs;
      const used = this.#settings.tokensMax - this.#tokens;
      if (this.#tokens < 1) this.#dropProbability = Math.min(this.#dropProbability + increase, 1);
      else if (used <= this.#settings.tokensMax * relief)
        this.#dropProbability = Math.max(this.#dropProbability - decrease, 0);
    }
    return this.#random() < this.#dropProbability;
  }
}
