import { ignoreCodes } from '@reeve/base';
import { type Declarations, maskValue, SensitiveHandlers, type TaskSpec } from '@reeve/tasks';
import type { FollowedEvent } from './stream-types.ts';

type Batches = AsyncIterable<readonly FollowedEvent[]>;

interface MaskSources {
  readonly readSpec: () => Promise<TaskSpec>;
  readonly readDeclarations: () => Promise<Declarations>;
}

/** Masks the sensitive paths of published states and results, as the console does for a task token. */
export async function* maskEventValues(batches: Batches, { readSpec, readDeclarations }: MaskSources): Batches {
  // Read it early, because retention may delete the task as soon as it finishes. An outbox's task may not exist yet.
  let spec = await readSpec().catch(ignoreCodes('task_unknown', 'history_unavailable'));
  for await (const batch of batches) {
    if (!batch.some(({ type }) => type === 'published' || type === 'finished')) {
      yield batch;
      continue;
    }
    spec ??= await readSpec();
    // A worker may have declared paths since the last batch.
    const masks = new SensitiveHandlers(await readDeclarations()).findMasks(spec);
    yield batch.map((event) => {
      if (masks === undefined) return event;
      if (event.type === 'published') return withMasked(event, 'value', maskValue(event.value, masks.published));
      return event.type === 'finished' ? withMasked(event, 'result', maskValue(event.result, masks.result)) : event;
    });
  }
}

function withMasked<Event extends FollowedEvent>(event: Event, field: keyof Event, value: unknown): Event {
  return value === event[field] ? event : { ...event, [field]: value, masked: true };
}
