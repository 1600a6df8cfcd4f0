import type { CallOptions, Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { listOtherProcesses } from '@reeve/task-store/migration';

/** Returns a message for each process with another protocol number. */
export async function readOtherProcesses(reeve: Reeve, options: CallOptions): Promise<readonly string[]> {
  const { connection, layout } = getSession(reeve);
  const others = await connection.run((client) => listOtherProcesses({ client, layout }), options);
  return others.map(({ description }) => `${description} runs another major version of Reeve; stop it`);
}
