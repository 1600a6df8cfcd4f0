import type { Reeve } from '@reeve/sdk';
import { eventually } from '@reeve/testkit';
import { largePayload } from './site.ts';

/** Runs tasks with large payloads, and deletes every other one, so that blobs come and go during a backup. */
export function startLoad(app: Reeve) {
  const stopping = new AbortController();
  const { signal } = stopping;
  let finished = 0;
  const loop = async () => {
    while (!signal.aborted) {
      const task = await app.submit('measure', largePayload(), { signal });
      await task.result({ signal });
      if (++finished % 2 === 0) await task.delete({ signal });
    }
  };
  const loops = Promise.allSettled([loop(), loop(), loop()]);
  return {
    get finished() {
      return finished;
    },
    reach: (count: number) =>
      eventually(() => finished >= count, { what: `${count} tasks finish`, deadlineMs: 60_000 }),
    async stop() {
      stopping.abort();
      await loops;
    },
  };
}
