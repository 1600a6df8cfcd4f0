import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Producer } from './system.ts';

/** With the primary, one replica is a majority of three, as in Reeve's quorum. */
const REPLICAS_AWAITED = 1;
const WAIT_TIMEOUT_MS = 60_000;

/** A producer, and the `WAIT` command of its only connection to Redis. */
export interface RedisConnection {
  readonly producer: Producer;
  wait(replicas: number, timeoutMs: number): Promise<number>;
}

interface Lane extends RedisConnection {
  inFlight: number;
  nextWait?: Promise<void> | undefined;
}

/**
 * Makes each submit wait for a replica, at the least cost to Redis. `WAIT` is pipelined behind the submit, so it adds no
 * round trip, and the submits of one turn of the event loop share it. It blocks its connection, so concurrent submits
 * are spread over all connections.
 */
export function createReplicatedProducer(connections: readonly RedisConnection[]): Producer {
  const lanes = connections.map((connection): Lane => ({ ...connection, inFlight: 0 }));
  const submit = async (send: (producer: Producer) => Promise<unknown>) => {
    const lane = lanes.reduce((best, other) => (other.inFlight < best.inFlight ? other : best));
    lane.inFlight += 1;
    lane.nextWait ??= waitForReplica(lane);
    await Promise.all([send(lane.producer), lane.nextWait]);
    lane.inFlight -= 1;
  };
  return {
    add: (task) => submit((producer) => producer.add(task)),
    addAll: (tasks) => submit((producer) => producer.addAll(tasks)),
    fanOut: (count) => submit((producer) => producer.fanOut(count)),
    chain: (length) => submit((producer) => producer.chain(length)),
    close: () => Promise.all(lanes.map(({ producer }) => producer.close())),
  };
}

async function waitForReplica(lane: Lane): Promise<void> {
  // BullMQ awaits no I/O before it sends a submit, so by the next turn it has sent all of them.
  await nextTurn();
  lane.nextWait = undefined;
  const replicas = await lane.wait(REPLICAS_AWAITED, WAIT_TIMEOUT_MS);
  if (replicas < REPLICAS_AWAITED) throw new RangeError(`No Redis replica confirmed a submit in ${WAIT_TIMEOUT_MS} ms`);
}
