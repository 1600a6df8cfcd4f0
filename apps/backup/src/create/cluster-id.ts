import type { Coordination } from '@reeve/client';
import { refusal } from '@reeve/command/cli-error';
import { Layout } from '@reeve/tasks';

/** Identifies a cluster by the creation of one of its znodes, which a restore keeps. @param root the cluster root */
export async function readClusterId(client: Coordination, root: string): Promise<string> {
  const stat = await client.exists(new Layout(root).primary);
  if (stat !== undefined) return `${stat.ctime.toString(16)}-${stat.czxid.toString(16)}`;
  throw refusal(
    `No master has run under ${root}`,
    'Check --root. To back up coordinators that schedule no tasks, use "reeve coordinator backup".',
  );
}
