import { ago } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { Participant } from '@reeve/recipes';

/** A holder or waiter in the `--who --json` output. */
interface ParticipantRow {
  readonly role: 'holds' | 'waits';
  readonly access?: 'read' | 'write';
  readonly host?: string;
  readonly pid?: number;
  /** The raw znode data, if another library wrote it. */
  readonly says?: string;
  readonly since: number;
  readonly fence: number;
  readonly znode: string;
}

/** Prints the holders and waiters. */
export async function showParticipants(
  output: Output,
  all: readonly (Participant & { readonly access?: 'read' | 'write' })[],
): Promise<void> {
  const rows = all.map((one): ParticipantRow => {
    const { role, since, fence, path: znode, access } = one;
    return { role, ...(access !== undefined && { access }), ...parseDescription(one.data), since, fence, znode };
  });
  await showTable(output, columns(output, Date.now()), rows);
  if (rows.length === 0) output.note('No holders or waiters.');
}

/** Formats a participant: `web-1, process 4711`. */
export function describeParticipant({ data }: Participant): string {
  const { host, pid, says } = parseDescription(data);
  if (host !== undefined) return pid === undefined ? host : `${host}, process ${pid}`;
  return says === undefined ? 'an unidentified client' : JSON.stringify(says);
}

function columns({ colors }: Output, now: number): readonly Column<ParticipantRow>[] {
  return [
    { head: 'ROLE', text: ({ role }) => role, paint: ({ role }) => (role === 'holds' ? colors.green : colors.dim) },
    { head: 'ACCESS', text: ({ access }) => access ?? '' },
    { head: 'HOST', text: ({ host, says }) => host ?? says ?? '?', widthMax: 40 },
    { head: 'PID', text: ({ pid }) => String(pid ?? ''), align: 'right' },
    { head: 'AGE', text: ({ since }) => ago(since, now), align: 'right' },
    { head: 'FENCE', text: ({ fence }) => String(fence), align: 'right' },
    { head: 'ZNODE', text: ({ znode }) => znode.slice(znode.lastIndexOf('/') + 1) },
  ];
}

/** Parses the owner description in a znode, which Reeve or another library wrote. */
function parseDescription(data: Buffer): Pick<ParticipantRow, 'host' | 'pid' | 'says'> {
  const text = data.toString();
  try {
    const { host, pid } = JSON.parse(text) as Readonly<Record<string, unknown>>;
    if (typeof host === 'string') return { host, ...(typeof pid === 'number' && { pid }) };
  } catch {
    // Not JSON, so another library wrote it.
  }
  return text === '' ? {} : { says: text };
}
