import type { RequestOf } from '@reeve/wire';
import type { ClientErrorCode } from '../client-error.ts';
import type { Request } from '../request.ts';

interface Identity {
  readonly body: RequestOf<'auth'>;
  /** The `addAuth` call that is waiting for the first acknowledgement. */
  request: Request | undefined;
}

/** The credentials of a session. They are resent on every connection and acknowledged in order. */
export class Authentication {
  readonly #identities: Identity[] = [];
  /** Credentials sent on the current connection and not yet acknowledged. */
  #unanswered: Identity[] = [];

  get isEmpty(): boolean {
    return this.#identities.length === 0;
  }

  /** Adds credentials to send on this and all later connections. */
  add(body: RequestOf<'auth'>, request?: Request): void {
    this.#identities.push({ body, request });
  }

  /** Returns the auth packets to send on a new connection, in order. */
  present(): readonly RequestOf<'auth'>[] {
    this.#unanswered = [...this.#identities];
    return this.#identities.map(({ body }) => body);
  }

  /** Records that the most recently added credentials were sent on an established connection. */
  presentLast(): void {
    this.#unanswered.push(...this.#identities.slice(-1));
  }

  /** Records that the server accepted the oldest unacknowledged credentials. */
  acknowledged(): void {
    const identity = this.#unanswered.shift();
    identity?.request?.succeed(undefined);
    if (identity !== undefined) identity.request = undefined;
  }

  expire(now: number): void {
    for (const { request } of this.#identities) {
      if (request !== undefined && request.deadline <= now) request.fail('deadline_exceeded');
    }
  }

  failAll(code: ClientErrorCode): void {
    for (const { request } of this.#identities) request?.fail(code);
  }
}
