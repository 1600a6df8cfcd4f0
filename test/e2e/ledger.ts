import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CommandRequest } from '@reeve/sdk';

/** The log that a task's attempts wrote themselves, independently of Reeve. */
export interface Witnessed {
  /** The fencing token of each start, in file order. */
  readonly starts: number[];
  readonly ends: number[];
  /** The fencing tokens of the attempts that failed on purpose. */
  readonly failures: number[];
  /** The worker incarnation that ran each fencing token. */
  readonly by: Map<number, string>;
}

/** Returns a command that writes the same ledger as `ledger-handlers.mjs`. */
export function ledgerCommand({ directory, ms }: { directory: string; ms: number }): CommandRequest {
  const note = 'note() { echo "$1 $REEVE_TASK_ID $REEVE_ATTEMPT $REEVE_FENCE $LEDGER_NAME" >> "$0/$$.ledger"; }';
  return { shell: `${note}; note start; sleep ${ms / 1_000}; note end`, argv: [directory] };
}

/** Reads every ledger in `directory`, by task id. Drops lines that a kill left incomplete. */
export function readLedgers(directory: string): ReadonlyMap<string, Witnessed> {
  const found = new Map<string, Witnessed>();
  for (const file of readdirSync(directory).filter((name) => name.endsWith('.ledger'))) {
    const lines = readFileSync(join(directory, file), 'utf8').split('\n').slice(0, -1);
    for (const line of lines) {
      const [what = '', taskId = '', , fence, by = ''] = line.split(' ');
      const task = witnessedOf(found, taskId);
      found.set(taskId, task);
      const list = { start: task.starts, end: task.ends, failure: task.failures }[what];
      list?.push(Number(fence));
      task.by.set(Number(fence), by);
    }
  }
  return found;
}

/** Returns one task's log, which is empty if the task never ran. */
export function witnessedOf(ledgers: ReadonlyMap<string, Witnessed>, taskId: string): Witnessed {
  return ledgers.get(taskId) ?? { starts: [], ends: [], failures: [], by: new Map() };
}
