import { setImmediate } from 'node:timers/promises';
import type { Random } from '@reeve/base';
import { ClientError, type Coordination, type ReadPart, type TransactionPart } from '@reeve/client';
import { ModelTree } from './model-tree.ts';

/** The maximum lag of a server, in transactions. */
const LAG_MAX = 12;

interface Sent {
  readonly perform: () => unknown;
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

/** Clients of one tree. Their requests run one at a time in random order, and some replies are lost. */
export class ModelClients {
  readonly tree = new ModelTree();
  readonly #random: Random;
  readonly #lossOdds: number;
  readonly #queues: Sent[][] = [];

  constructor(random: Random, { lossOdds }: { readonly lossOdds: number }) {
    this.#random = random;
    this.#lossOdds = lossOdds;
  }

  /** Opens a client whose server may lag behind other writers, but never behind what this client has seen. */
  open(): Coordination {
    const queue: Sent[] = [];
    this.#queues.push(queue);
    const { tree } = this;
    let seen = Math.max(0, tree.now - Math.floor(this.#random() * LAG_MAX));
    const send = (perform: () => unknown) =>
      new Promise((resolve, reject) => {
        queue.push({ perform, resolve, reject });
      });
    const client = {
      multi: (parts: readonly TransactionPart[]) =>
        send(() => {
          const results = tree.multi(parts);
          seen = tree.now;
          return results;
        }),
      multiRead: (parts: readonly ReadPart[]) =>
        send(() => {
          seen += Math.floor(this.#random() * (tree.now - seen + 1));
          return tree.read(parts, seen);
        }),
      sync: () =>
        send(() => {
          seen = tree.now;
        }),
    };
    return client as unknown as Coordination;
  }

  /** Processes requests until `work` settles. */
  async drive(work: Promise<unknown>): Promise<void> {
    let isOver = false;
    const ending = work.finally(() => {
      isOver = true;
    });
    ending.catch(() => {});
    for (await setImmediate(); !isOver; await setImmediate()) this.#step();
    await ending;
  }

  #step(): void {
    const busy = this.#queues.filter((queue) => queue.length > 0);
    const sent = busy[Math.floor(this.#random() * busy.length)]?.shift();
    if (sent === undefined) return;
    const luck = this.#random();
    if (luck < this.#lossOdds / 2) return sent.reject(lost());
    try {
      const value = sent.perform();
      if (luck < this.#lossOdds) sent.reject(lost());
      else sent.resolve(value as never);
    } catch (error) {
      sent.reject(error);
    }
  }
}

function lost(): ClientError {
  return new ClientError({ code: 'connection_loss', outcome: 'unknown' }, 'lost');
}
