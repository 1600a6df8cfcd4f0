import { expect } from '@jest/globals';
import type { Reeve } from '@reeve/sdk';
import { eventuallyPasses } from '@reeve/testkit';
import { largePayload, type Site } from './site.ts';

/** Runs tasks with large payloads, and deletes those of one loop, so that blobs come and go during a backup. */
export function startLoad(app: Reeve) {
  const stopping = new AbortController();
  const { signal } = stopping;
  let finished = 0;
  let failure: unknown;
  const loop = async (fate: 'kept' | 'deleted') => {
    while (!signal.aborted) {
      const task = await app.submit('measure', largePayload(), { signal, tags: { fate } });
      await task.result({ signal });
      if (fate === 'deleted') await app.tasks.delete({ tags: { fate } }, { signal });
      finished += 1;
    }
  };
  const loops = Promise.all(
    (['kept', 'deleted', 'deleted'] as const).map((fate) =>
      loop(fate).catch((error: unknown) => {
        failure ??= error;
      }),
    ),
  );
  return {
    /** Waits for this many more tasks. */
    advance(count: number): Promise<void> {
      const goal = finished + count;
      return eventuallyPasses(() => {
        if (failure !== undefined || finished < goal)
          throw failure ?? new Error(`${finished} of ${goal} tasks have finished`);
      });
    },
    async stop() {
      stopping.abort();
      await loops;
    },
  };
}

/** A restored site lacks no blob, although the load has deleted tasks during the backup. */
export async function verifyRestoredBlobs(site: Site, backup: { readonly deletedBlobs: number }): Promise<void> {
  expect(backup.deletedBlobs).toBe(0);
  expect(await site.succeed('history', 'verify')).toMatchObject({ failed: 0 });
  expect(await site.succeed('status')).not.toHaveProperty('blobProblems');
}
