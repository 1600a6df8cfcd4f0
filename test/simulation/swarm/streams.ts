import { inspect } from 'node:util';
import { codeOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { RunContext, ShareableTaskHandle } from '@reeve/sdk';
import type { Recorder } from '../recorder.ts';
import type { Chunk, Execution, Reading } from './observations.ts';
import type { NodeFinder } from './signal-sender.ts';

/** Every few chunks fill a page. */
const PADDING = 'x'.repeat(300);
/** A live reader starts again from its last id after this many chunks and resets. */
const EVENTS_PER_CONNECTION = 3;

/** Spreads an execution's chunks over its duration and over two streams. The returned function writes the rest. */
export function startChunks(
  context: Pick<RunContext, 'stream' | 'publish'>,
  execution: Execution,
  durationMs: number,
): () => void {
  const { chunks = 0 } = execution.instruction.args;
  const streams = [context.stream<Chunk>('even'), context.stream<Chunk>('odd')];
  let index = 0;
  const writeUpTo = (count: number) => {
    for (; index < count; index += 1)
      void streams[index % 2]?.write({ execution: execution.value, index, padding: PADDING });
  };
  writeUpTo(1);
  for (let count = 2; count < chunks; count += 1) setTimeout(() => writeUpTo(count), (durationMs * count) / chunks);
  return () => {
    writeUpTo(chunks);
    context.publish(execution.value);
  };
}

/** Lets a client read each run of a streaming task while it runs, and once more when it has finished. */
export class StreamReaders {
  readonly #cluster: NodeFinder;
  readonly #recorder: Recorder;
  readonly #followed = new Set<string>();

  constructor(cluster: NodeFinder, recorder: Recorder) {
    this.#cluster = cluster;
    this.#recorder = recorder;
  }

  follow(taskId: string): void {
    const key = `${taskId} ${this.#recorder.ledger.tasks.get(taskId)?.runs.length}`;
    const { process, client } = this.#cluster.find('c1') ?? {};
    if (this.#followed.has(key) || client === undefined) return;
    this.#followed.add(key);
    process?.after(0, async () => {
      const task = client.reeve.task(taskId);
      if (await this.#read(task, EVENTS_PER_CONNECTION)) await this.#read(task, Number.POSITIVE_INFINITY);
    });
  }

  /** Returns whether it has read to the end. */
  async #read(task: ShareableTaskHandle, eventsPerConnection: number): Promise<boolean> {
    const recorder = this.#recorder;
    const { taskId } = task;
    const reading: Reading = { taskId, start: recorder.now(), events: [] };
    const { events } = reading;
    recorder.observations.readings.push(reading);
    try {
      while (events.at(-1)?.type !== 'finished') {
        let count = 0;
        for await (const event of task.events({ after: events.at(-1)?.id })) {
          events.push(event);
          recorder.trace('c1', `read ${event.type} ${event.id} ${taskId}`);
          if (event.type !== 'published' && ++count === eventsPerConnection) break;
        }
      }
      return true;
    } catch (error) {
      const isGone = codeOf(error) === 'stream_expired' || codeOf(error) === 'task_unknown';
      if (!isGone || !recorder.ledger.tasks.get(taskId)?.runs.some(({ removed }) => removed))
        recorder.report({ rule: 'call-failed', taskId, message: `events(): ${inspect(error)}` });
      return false;
    } finally {
      reading.end = recorder.now();
    }
  }
}
