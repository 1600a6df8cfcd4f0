import { fallBackOn } from '@reeve/base';
import type { Client, Stat } from '@reeve/client';
import { type Context, withClient } from '@reeve/command/context';
import { renderDetails } from '@reeve/command/output/details';
import { count, formatTime } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import { baseName, childPath } from '@reeve/wire';
import { ownerSession, statDetails } from '../../output/znode.ts';
import { toDataText } from '../../znodes/data-text.ts';
import { inOrder } from '../../znodes/in-order.ts';
import { type Visited, walk } from '../../znodes/walk.ts';
import { about, ZnodeError } from '../../znodes/znode-error.ts';
import { znodePath } from '../../znodes/znode-path.ts';

/** Child lists and data can be large. */
export const REPLY_BYTES_MAX = 256 * 1024 * 1024;

/** Parsed options of `reeve znode ls`. */
export interface RawLs {
  readonly long?: true;
}

export async function listZnodes(context: Context, text: string, { long }: RawLs): Promise<void> {
  const path = znodePath(text);
  const { output, signal } = context;
  await withZnodeClient(context, async (client) => {
    const names = (await about(path, client.getChildren(path, { signal }))).toSorted();
    if (long === undefined) {
      for (const name of names) await output.show({ path: childPath(path, name) }, () => name);
      return;
    }
    const rows: Row[] = [];
    const stats = inOrder(names, async (name) => ({
      name,
      stat: await client.exists(childPath(path, name), { signal }),
    }));
    for await (const { name, stat } of stats) {
      if (stat === undefined) continue;
      if (output.format === 'json') await output.json({ path: childPath(path, name), stat });
      else rows.push({ name, stat });
    }
    if (rows.length > 0) await output.line(renderTable(columns(output, Date.now()), rows, output));
  });
}

interface Row {
  readonly name: string;
  readonly stat: Stat;
}

function columns({ colors }: Output, now: number): readonly Column<Row>[] {
  return [
    { head: 'BYTES', text: ({ stat }) => String(stat.dataLength), align: 'right' },
    { head: 'CHILDREN', text: ({ stat }) => String(stat.numChildren), align: 'right' },
    { head: 'VERSION', text: ({ stat }) => String(stat.version), align: 'right' },
    { head: 'MODIFIED', text: ({ stat }) => formatTime(stat.mtime, now) },
    { head: 'OWNER', text: ({ stat }) => ownerSession(stat) ?? '', paint: () => colors.yellow },
    { head: 'NAME', text: ({ name }) => name },
  ];
}

/** Parsed options of `reeve znode get`. */
export interface RawGet {
  readonly stat?: true;
}

export async function getZnode(context: Context, text: string, { stat: isStat }: RawGet): Promise<void> {
  const path = znodePath(text);
  const { output, signal } = context;
  await withZnodeClient(context, async (client) => {
    const { data, stat } = await about(path, client.getData(path, { signal }));
    if (output.format === 'json') return output.json({ path, ...toDataText(data), stat });
    if (isStat === undefined) return output.bytes(data ?? Buffer.alloc(0));
    const acl = await readAcl(client, path, signal);
    return output.line(renderDetails(statDetails(stat, acl, Date.now()), output));
  });
}

/** Returns undefined without permission: read access to a znode does not always include its ACL. */
async function readAcl(client: Client, path: string, signal: AbortSignal) {
  return (await client.getAcl(path, { signal }).catch(fallBackOn('no_auth', undefined)))?.acl;
}

/** Parsed options of `reeve znode tree`. */
export interface RawTree {
  readonly depth?: number;
  readonly limit: number;
}

export async function drawTree(context: Context, text: string, { depth, limit }: RawTree): Promise<void> {
  const root = znodePath(text);
  const { output, signal } = context;
  await withZnodeClient(context, async (client) => {
    let drawn = 0;
    for await (const visited of walk(client, { root, depth, read: 'stat' })) {
      if (signal.aborted) return;
      if (drawn === limit) {
        const hint = `Stopped after ${count(limit, 'znode')}. Increase --limit or reduce --depth.`;
        return output.note(output.colors.dim(hint));
      }
      drawn += 1;
      await output.show({ path: visited.path, stat: visited.stat }, () => treeLine(visited, root, output));
    }
    if (drawn === 0) throw new ZnodeError({ code: 'no_node', path: root }, `Znode ${root} not found`);
  });
}

function treeLine({ path, level, lasts, stat, below }: Visited, root: string, { colors }: Output): string {
  const stems = lasts.map((last, at) => {
    if (at < lasts.length - 1) return last === 'last' ? '    ' : '│   ';
    return last === 'last' ? '└── ' : '├── ';
  });
  const facts = [];
  if (stat !== undefined && stat.dataLength > 0) facts.push(count(stat.dataLength, 'byte'));
  if (stat !== undefined && ownerSession(stat) !== undefined) facts.push('ephemeral');
  if (stat !== undefined && below === 'too_deep' && stat.numChildren > 0) facts.push(`children: ${stat.numChildren}`);
  if (below === 'hidden') facts.push('permission denied');
  const name = level === 0 ? root : baseName(path);
  return `${colors.dim(stems.join(''))}${name}${facts.length === 0 ? '' : `  ${colors.dim(facts.join(', '))}`}`;
}

/** Runs `work` in a session that accepts large replies. */
export function withZnodeClient<T>(context: Context, work: (client: Client) => Promise<T>): Promise<T> {
  return withClient(context, work, { replyBytesMax: REPLY_BYTES_MAX });
}
