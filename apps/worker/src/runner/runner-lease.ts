import { readSync } from 'node:fs';
import { Socket } from 'node:net';
import { monotonicMs } from '@reeve/attempts/attempt/monotonic-clock';
import { setTimeout } from '@reeve/base/timers';
import { LineSplitter } from '../protocol/line-splitter.ts';

const READ_BYTES = 4_096;

export interface RunnerLeaseEvents {
  /** The lease has expired: all work must stop now. */
  readonly onExpired: () => void;
  /** The worker has closed the pipe or died. */
  readonly onClose?: () => void;
}

/** The deadline of a runner. The worker renews it by writing monotonic timestamps to `descriptor`, one per line. */
export class RunnerLease {
  readonly #descriptor: number;
  readonly #socket: Socket;
  readonly #onExpired: () => void;
  readonly #lines = new LineSplitter((line) => this.#set(Number(line)));
  #endMs = Number.POSITIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(descriptor: number, { onExpired, onClose }: RunnerLeaseEvents) {
    this.#descriptor = descriptor;
    this.#onExpired = onExpired;
    this.#socket = new Socket({ fd: descriptor, readable: true, writable: false });
    this.#socket.setEncoding('utf8').on('data', (text: string) => this.#lines.push(text));
    this.#socket.on('error', () => {});
    this.#socket.on('close', () => onClose?.());
  }

  shorten(endMs: number): void {
    this.#set(Math.min(this.#endMs, endMs));
  }

  #set(endMs: number): void {
    this.#endMs = endMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check(), Math.max(0, endMs - monotonicMs()));
  }

  /** After the process was paused, timers fire before input is read, so pending renewals are read first. */
  #check(): void {
    for (let text = this.#readPending(); text !== ''; text = this.#readPending()) this.#lines.push(text);
    if (monotonicMs() >= this.#endMs) this.#onExpired();
    else this.#set(this.#endMs);
  }

  #readPending(): string {
    if (this.#socket.destroyed) return '';
    const buffer = Buffer.alloc(READ_BYTES);
    try {
      return buffer.toString('utf8', 0, readSync(this.#descriptor, buffer));
    } catch {
      // EAGAIN means that nothing is pending. No other error renews the lease either.
      return '';
    }
  }
}
