import { readSync } from 'node:fs';
import { Socket } from 'node:net';
import { setTimeout } from '@reeve/base/timers';
import { monotonicMs } from '@reeve/execution/clock';
import { LineSplitter } from '../protocol/line-splitter.ts';

const READ_BYTES = 4_096;

/** Whom the lease of a runner tells what. */
export interface RunnerLeaseEvents {
  /** Everything has to end now. */
  readonly onOver: () => void;
  /** The worker is gone. */
  readonly onClose?: () => void;
}

/** How long a runner may live. Its worker writes renewals to `descriptor`: lines that hold a moment of the monotonic clock. */
export class RunnerLease {
  readonly #descriptor: number;
  readonly #socket: Socket;
  readonly #onOver: () => void;
  readonly #lines = new LineSplitter((line) => this.#set(Number(line)));
  #endMs = Number.POSITIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  constructor(descriptor: number, { onOver, onClose }: RunnerLeaseEvents) {
    this.#descriptor = descriptor;
    this.#onOver = onOver;
    this.#socket = new Socket({ fd: descriptor, readable: true, writable: false });
    this.#socket.setEncoding('utf8').on('data', (text: string) => this.#lines.push(text));
    this.#socket.on('error', () => {});
    this.#socket.on('close', () => onClose?.());
  }

  /** Lets it end at `endMs` at the latest. */
  shorten(endMs: number): void {
    this.#set(Math.min(this.#endMs, endMs));
  }

  #set(endMs: number): void {
    this.#endMs = endMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#check(), Math.max(0, endMs - monotonicMs()));
  }

  /** After a process stood still its timers come before its input, where renewals may wait. */
  #check(): void {
    for (let text = this.#unread(); text !== ''; text = this.#unread()) this.#lines.push(text);
    if (monotonicMs() >= this.#endMs) this.#onOver();
    else this.#set(this.#endMs);
  }

  #unread(): string {
    if (this.#socket.destroyed) return '';
    const buffer = Buffer.alloc(READ_BYTES);
    try {
      return buffer.toString('utf8', 0, readSync(this.#descriptor, buffer));
    } catch {
      // EAGAIN: nothing waits. Whatever else it is, the lease is not renewed.
      return '';
    }
  }
}
