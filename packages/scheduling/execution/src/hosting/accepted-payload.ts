/** Records that an HTTP worker has validated a task's payload, and what its validation has changed. */
import type { RecordedPayload } from '@reeve/tasks';
import { PAYLOAD_ENTRY, parseChildEntryName } from '@reeve/tasks/journal';
import { RESERVED_PREFIX } from '../durable/arguments.ts';
import { StoreOutageError } from '../durable/journal.ts';
import { MisuseError } from '../durable/misuse-error.ts';
import { encodeRecipe } from '../durable/payload-recipe.ts';
import type { Replay } from '../durable/replay.ts';

const TOO_LARGE =
  'What the validation has changed in the payload is too large to record, so each replay validates it again. Generate no values in it, or enable the blob store.';

/**
 * The entry's recipe says "unchanged", so a JavaScript handler that takes the task over gets the payload as submitted.
 */
type AcceptedPayload = RecordedPayload & { readonly changes?: unknown };

export function findAcceptedPayload({ entries }: Replay): { hasBegun: boolean; payload?: { changes: unknown } } {
  const accepted = entries.find(PAYLOAD_ENTRY)?.value as AcceptedPayload | undefined;
  if (accepted !== undefined) return { hasBegun: true, payload: { changes: accepted.changes } };
  const isWork = (name: string) => !name.startsWith(RESERVED_PREFIX) || parseChildEntryName(name) !== undefined;
  return { hasBegun: entries.all.some(({ name }) => isWork(name)) };
}

/** Never rejects. It stays pending if the pass ends instead. */
export async function recordAcceptedPayload(replay: Replay, changes: unknown): Promise<void> {
  const { entries, journal, suspender } = replay;
  if (entries.find(PAYLOAD_ENTRY) !== undefined) return;
  const record = (fields: object) => {
    const [now, value] = [journal.now(), { ...encodeRecipe(0), ...fields }];
    return journal.record({
      name: PAYLOAD_ENTRY,
      kind: 'step',
      state: 'succeeded',
      value,
      startedAt: now,
      finishedAt: now,
    });
  };
  try {
    await suspender.work(() =>
      record({ changes }).catch((error: unknown) => {
        if (!(error instanceof MisuseError)) throw error;
        replay.warn(TOO_LARGE);
        return record({});
      }),
    );
  } catch (error) {
    if (error instanceof StoreOutageError) replay.stop(error.facts.until);
    else replay.fail(error);
    await new Promise(() => {});
  }
}
