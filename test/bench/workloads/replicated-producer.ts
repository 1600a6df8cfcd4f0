import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Producer } from './system.ts';

/** With the primary, one replica is a majority of three, as in Reeve's quorum. */
const REPLICAS_AWAITED = 1;
const WAIT_TIMEOUT_MS = 60_000;

/** The producer's only connection to Redis. */
export interface RedisConnection {
  wait(replicas: number, timeoutMs: number): Promise<number>;
  disconnect(): void;
}

/**
 * Makes each submit wait for a replica, at the least cost to Redis. `WAIT` is pipelined behind the submit, so it adds no
 * round trip. It blocks its connection, so the submits of one turn of the event loop share one. With 50 submits in flight,
 * that measured 15 % faster than a pool of 2 to 10 connections, and 40 % faster than a connection for each.
 */
export function createReplicatedProducer(producer: Producer, connection: RedisConnection): Producer {
  let nextWait: Promise<void> | undefined;
  const waitForReplica = async () => {
    // BullMQ awaits no I/O before it sends a submit, so by the next turn it has sent all of them.
    await nextTurn();
    nextWait = undefined;
    if ((await connection.wait(REPLICAS_AWAITED, WAIT_TIMEOUT_MS)) < REPLICAS_AWAITED)
      throw new RangeError(`No Redis replica confirmed a submit in ${WAIT_TIMEOUT_MS} ms`);
  };
  const replicate = (submitted: Promise<unknown>) => {
    nextWait ??= waitForReplica();
    return Promise.all([submitted, nextWait]);
  };
  return {
    add: (task) => replicate(producer.add(task)),
    addAll: (tasks) => replicate(producer.addAll(tasks)),
    fanOut: (count) => replicate(producer.fanOut(count)),
    chain: (length) => replicate(producer.chain(length)),
    close: () => producer.close().finally(() => connection.disconnect()),
  };
}
