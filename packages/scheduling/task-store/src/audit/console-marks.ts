import { fallBackOn, ignoreCodes, tryParseJson } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { Layout } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { readZnodes } from '../reads/read-records.ts';

export interface ConsoleMark {
  readonly id: string;
  readonly path: string;
  readonly host: string;
  /** Whether the console has a session. */
  readonly isConnected: boolean;
  /** When the console last confirmed that it stores its entries. */
  readonly confirmedAt: number;
}

/**
 * A console holds counts in memory, so its death may lose entries. It keeps a persistent mark with an ephemeral child,
 * and deletes both once it has stored everything. A mark without a child is evidence of a possible gap.
 */
export class ConsoleMarks {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Idempotent. Call it again in each new session. */
  async set(id: string, host: string): Promise<void> {
    const client = this.#client;
    const { consoles, folders } = this.#layout.auditLog;
    const [mark, session] = [`${consoles}/${id}`, `${consoles}/${id}/${client.sessionId}`];
    if ((await client.exists(session)) !== undefined) return;
    await addPlainFolders(client, folders);
    const child = { op: 'create', path: session, data: null, mode: 'ephemeral' } as const;
    const parent = { op: 'create', path: mark, data: encodeMark(host) } as const;
    await client.multi((await client.exists(mark)) === undefined ? [parent, child] : [child]);
  }

  /** Moves the start of the gap that the console's death would leave. */
  async confirm(id: string, host: string): Promise<void> {
    await this.#client.setData(`${this.#layout.auditLog.consoles}/${id}`, encodeMark(host));
  }

  async clear(id: string): Promise<void> {
    const mark = `${this.#layout.auditLog.consoles}/${id}`;
    const sessions = await this.#client.getChildren(mark).catch(ignoreCodes('no_node'));
    if (sessions === undefined) return;
    const paths = [...sessions.map((name) => `${mark}/${name}`), mark];
    await this.#client.multi(paths.map((path) => ({ op: 'delete', path })));
  }

  async list(): Promise<readonly ConsoleMark[]> {
    const { consoles } = this.#layout.auditLog;
    const ids = await this.#client.getChildren(consoles).catch(fallBackOn('no_node', []));
    const paths = ids.map((id) => `${consoles}/${id}`);
    return (await readZnodes(this.#client, paths)).map(({ path, at, data, stat }) => {
      const host = String(Object(tryParseJson(data)).host);
      return { id: ids[at] as string, path, host, isConnected: stat.numChildren > 0, confirmedAt: stat.mtime };
    });
  }
}

function encodeMark(host: string): Buffer {
  return Buffer.from(JSON.stringify({ host }));
}
