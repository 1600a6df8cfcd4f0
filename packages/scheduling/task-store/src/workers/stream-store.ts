import type { Coordination, ReadResult, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import {
  decodeStreamPage,
  encodeStreamPage,
  type Layout,
  type StreamChange,
  type StreamHead,
  type StreamPage,
  type TaskId,
} from '@reeve/tasks';
import { readAll, readZnode, toZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';

/** The head of a task's streams as it was read. */
export interface HeadZnode extends Znode {
  readonly head: StreamHead;
}

/** The znodes of one task's streams and published state. Its methods throw `stream_unreadable`. */
export class StreamStore {
  readonly headPath: string;
  readonly statePath: string;
  readonly #taskId: TaskId;

  constructor(layout: Layout, taskId: TaskId) {
    this.headPath = layout.streamsOf(taskId);
    this.statePath = layout.published(taskId);
    this.#taskId = taskId;
  }

  toHead(result: ReadResult | undefined): HeadZnode | undefined {
    const znode = this.#toZnode(result);
    return znode && { data: znode.data, stat: znode.stat, head: this.#decode<StreamHead>(znode) };
  }

  /** Returns undefined if the task has published nothing. */
  toState(result: ReadResult | undefined): unknown {
    const znode = this.#toZnode(result);
    try {
      return znode && JSON.parse(String(znode.data));
    } catch {
      throw this.#unreadable('invalid JSON');
    }
  }

  /** Reads the sealed pages from `fromPage` on. Returns undefined if they were dropped or erased after the head was read. */
  async readPages(
    client: Coordination,
    { head, stat }: HeadZnode,
    { fromPage = 0, ...options }: RequestOptions & { readonly fromPage?: number } = {},
  ): Promise<readonly StreamPage[] | undefined> {
    const paths: string[] = [];
    for (let page = Math.max(fromPage, head.firstPage); page < head.page; page += 1) paths.push(this.#pagePath(page));
    if (paths.length === 0) return [];
    const znodes = (await readAll(client, [...paths, this.headPath], options)).map((result) => this.#toZnode(result));
    const now = znodes.pop();
    if (now?.stat.czxid !== stat.czxid) return undefined;
    const { firstPage, erasures } = this.#decode<StreamHead>(now);
    if (firstPage !== head.firstPage || erasures !== head.erasures) return undefined;
    return znodes.map((znode) => this.#decode(znode));
  }

  /**
   * Returns the operations of a change, the first of which writes the head. They apply at most once.
   *
   * @param version of the head, or undefined if there is none
   */
  planChange(change: StreamChange, version: number | undefined): readonly TransactionPart[] {
    const { head, sealed, erased, droppedPages, hadState, state } = change;
    if (head === undefined) return [];
    const write = { path: this.headPath, data: encodeStreamPage(head) };
    const parts: TransactionPart[] = [
      version === undefined ? { op: 'create', ...write } : { op: 'setData', ...write, version },
    ];
    for (const page of droppedPages) parts.push({ op: 'delete', path: this.#pagePath(page) });
    for (const page of sealed)
      parts.push({ op: 'create', path: this.#pagePath(page.page), data: encodeStreamPage(page) });
    for (const page of erased)
      parts.push({ op: 'setData', path: this.#pagePath(page.page), data: encodeStreamPage(page) });
    const path = this.statePath;
    if (state !== undefined) parts.push({ op: hadState ? 'setData' : 'create', path, data: Buffer.from(state) });
    else if (hadState && head.stateBytes === undefined) parts.push({ op: 'delete', path });
    return parts;
  }

  #pagePath(page: number): string {
    return `${this.headPath}/${page}`;
  }

  #toZnode(result: ReadResult | undefined): Znode | undefined {
    if (result?.ok === false && result.code !== 'no_node') throw this.#unreadable(result.code);
    return toZnode(result);
  }

  #decode<Page extends StreamPage>(znode: Znode | undefined): Page {
    const page = znode && decodeStreamPage<Page>(znode.data);
    if (page === undefined) throw this.#unreadable(znode === undefined ? 'a page is missing' : 'unknown format');
    return page;
  }

  #unreadable(reason: string): TaskStoreError {
    return new TaskStoreError({ code: 'stream_unreadable', taskId: this.#taskId, reason });
  }
}

/** Returns the size of a task's streams and published state, with their paths. */
export async function measureStreams(
  client: Coordination,
  headPath: string,
  options?: RequestOptions,
): Promise<number> {
  const found = await readZnode(client, headPath, options);
  if (found === undefined) return 0;
  const { bytes = 0, stateBytes = 0 } = decodeStreamPage<StreamHead>(found.data) ?? {};
  return bytes + stateBytes + headPath.length * (found.stat.numChildren + 1);
}
