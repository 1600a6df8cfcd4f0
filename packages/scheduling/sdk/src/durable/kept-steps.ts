import { readJournal } from '@reeve/task-store';
import { type Layout, RecordError, type TaskId } from '@reeve/tasks';
import { describeKeptSteps, toResumedJournal } from '@reeve/tasks/journal';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** Returns a warning if the retry of a finished task would keep steps that followed an undone one. */
export async function findKeptStepsWarning(
  { connection, layout }: { readonly connection: ReconnectingClient; readonly layout: Layout },
  taskId: TaskId,
  options: CallOptions,
): Promise<string | undefined> {
  const journal = await connection.run(
    (client, request) =>
      readJournal(client, { layout, taskId }, request).catch((error: unknown) => {
        // The worker reports a journal that cannot be read.
        if (error instanceof RecordError) return undefined;
        throw error;
      }),
    options,
  );
  return journal && describeKeptSteps(toResumedJournal(journal.entries));
}
