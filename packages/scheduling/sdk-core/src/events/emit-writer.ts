import { MULTI_BYTES_TARGET, type TransactionPart } from '@reeve/client';
import { writeOne } from '@reeve/task-store';
import type { Refusal } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';

/** The transaction of one emit. */
export interface EmitWrite {
  /** Its receipt, if it has one, and then its tasks. */
  readonly creates: readonly TransactionPart[];
  /** The check of its subscribers. It comes last, so that a repeated write is refused for its own tasks first. */
  readonly check: TransactionPart;
  /** The size of their data. */
  readonly bytes: number;
}

interface Member extends EmitWrite {
  readonly resolve: (refusal: Promise<Refusal | undefined> | undefined) => void;
}

/** Writes emits. As with submits, those of the same tick share one transaction, unless they have limits of their own. */
export class EmitWriter {
  readonly #connection: ReconnectingClient;
  #group: Member[] = [];
  #groupBytes = 0;

  constructor(connection: ReconnectingClient) {
    this.#connection = connection;
  }

  write(emit: EmitWrite, options: CallOptions): Promise<Refusal | undefined> {
    const isAlone = (options.signal ?? options.timeoutMs) !== undefined;
    if (isAlone || this.#groupBytes + emit.bytes > MULTI_BYTES_TARGET / 2) this.#flush();
    if (isAlone) return this.#send([emit], options);
    if (this.#group.length === 0) process.nextTick(this.#flush);
    this.#groupBytes += emit.bytes;
    return new Promise((resolve) => this.#group.push({ ...emit, resolve }));
  }

  /** If a group is refused, each emit is written alone, so that each caller gets its own outcome. */
  readonly #flush = (): void => {
    const group = this.#group;
    if (group.length === 0) return;
    this.#group = [];
    this.#groupBytes = 0;
    const sent = this.#send(group, {});
    const share = () => {
      for (const { resolve } of group) resolve(sent);
    };
    const split = () => {
      for (const member of group) member.resolve(this.#send([member], {}));
    };
    if (group.length === 1) return share();
    sent.then(
      (refusal) => (refusal === undefined ? share() : split()),
      (error: unknown) => (isInDoubt(error) ? share() : split()),
    );
  };

  #send(emits: readonly EmitWrite[], options: CallOptions): Promise<Refusal | undefined> {
    const parts = [...emits.flatMap(({ creates }) => creates), ...new Set(emits.map(({ check }) => check))];
    return this.#connection.run((client, request) => writeOne(client, parts, request), options);
  }
}

/** Whether the call has ended without an answer, so that its write may have taken effect. */
export function isInDoubt(error: unknown): boolean {
  return error instanceof ReeveError && ['deadline_exceeded', 'aborted', 'closed', 'unreachable'].includes(error.code);
}
