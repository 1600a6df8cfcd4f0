import { deferred, messageOf } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import { decryptRecord, type Keys } from '@reeve/sdk-core/encryption';
import { type BlobClient, readPages, toRecordResult, unwrapRecord } from '@reeve/task-store';
import { decodeSpec, decodeStatus, type Layout, type TaskId } from '@reeve/tasks';
import type { ChildState } from './checked-task.ts';

interface Request {
  readonly taskId: TaskId;
  readonly resolve: (child: ChildState | Promise<ChildState>) => void;
}

export interface ChildReaderOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly blobs: BlobClient;
  readonly keys: Keys | undefined;
}

/** Reads the children that replays ask about. The requests that arrive during one read share the next. */
export class ChildReader {
  readonly #options: ChildReaderOptions;
  #requests: Request[] = [];
  #isReading = false;

  constructor(options: ChildReaderOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  read(taskId: TaskId): Promise<ChildState> {
    const { promise, resolve } = deferred<ChildState>();
    this.#requests.push({ taskId, resolve: (child) => void Promise.resolve(child).then(resolve) });
    if (!this.#isReading) void this.#readAll();
    return promise;
  }

  async #readAll(): Promise<void> {
    this.#isReading = true;
    while (this.#requests.length > 0) {
      const requests = this.#requests;
      this.#requests = [];
      await this.#readBatch(requests).catch((error: unknown) => {
        for (const { resolve } of requests) resolve(toUnreadable(error));
      });
    }
    this.#isReading = false;
  }

  async #readBatch(requests: readonly Request[]): Promise<void> {
    const { client, layout } = this.#options;
    const paths = requests.flatMap(({ taskId }) => [layout.task(taskId), layout.status(taskId)]);
    let spec: ReadResult | undefined;
    for await (const { start, results } of readPages(client, paths)) {
      for (const [at, result] of results.entries()) {
        const index = start + at;
        if (index % 2 === 0) spec = result;
        else
          requests[(index - 1) / 2]?.resolve(
            this.#toChild(spec, result)
              .then((child) => decryptRecord(this.#options.keys, child, 'throw'))
              .catch(toUnreadable),
          );
      }
    }
  }

  async #toChild(task: ReadResult | undefined, end: ReadResult): Promise<ChildState> {
    const spec = unwrapRecord(toRecordResult('spec', task, decodeSpec));
    if (spec === undefined) return { kind: 'missing' };
    const stored = unwrapRecord(toRecordResult('status', end, decodeStatus));
    if (stored?.resultBlob === undefined) return { kind: 'found', spec, status: stored };
    const { resultBlob, ...status } = stored;
    return { kind: 'found', spec, status: { ...status, result: await this.#options.blobs.load(resultBlob) } };
  }
}

function toUnreadable(error: unknown): ChildState {
  return { kind: 'unreadable', reason: messageOf(error) };
}
