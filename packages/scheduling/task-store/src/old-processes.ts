import type { Coordination, RequestOptions } from '@reeve/client';
import {
  decodePrimary,
  decodeWorker,
  type Feature,
  hasFeature,
  type Layout,
  offers,
  type TaskSpec,
  toRequirements,
  type WorkerRecord,
} from '@reeve/tasks';
import { listFolders } from './journal-folders.ts';
import { readAll, toRecordResult } from './read-records.ts';

/** Finds the masters and workers that lack a feature, because they belong to an earlier release. */
export class OldProcesses {
  readonly #feature: Feature;
  /** The workers that have the feature. Their records need no second read. */
  #capable: ReadonlySet<string> = new Set();

  constructor(feature: Feature) {
    this.#feature = feature;
  }

  async hasMaster(client: Coordination, { masters }: Layout, options?: RequestOptions): Promise<boolean> {
    const [names = []] = await listFolders(client, [masters], options);
    const paths = names.map((name) => `${masters}/${name}`);
    return (await readAll(client, paths, options))
      .map((result) => toRecordResult('primary', result, decodePrimary))
      .some((record) => record.kind === 'found' && !hasFeature(record.value, this.#feature));
  }

  async readWorkers(
    client: Coordination,
    layout: Layout,
    options?: RequestOptions,
  ): Promise<ReadonlyMap<string, WorkerRecord>> {
    const [ids = []] = await listFolders(client, [layout.workers], options);
    const unknown = ids.filter((id) => !this.#capable.has(id));
    const paths = unknown.map((id) => layout.worker(id));
    const results = await readAll(client, paths, options);
    const old = new Map<string, WorkerRecord>();
    for (const [at, id] of unknown.entries()) {
      const record = toRecordResult('worker', results[at], decodeWorker);
      if (record.kind === 'found' && !hasFeature(record.value, this.#feature)) old.set(id, record.value);
    }
    this.#capable = new Set(ids.filter((id) => !old.has(id)));
    return old;
  }
}

/** Returns the id of one of these workers that could get the task. */
export function findSuitedWorker(workers: ReadonlyMap<string, WorkerRecord>, spec: TaskSpec): string | undefined {
  return [...workers].find(([, record]) => offers(record, toRequirements(spec)))?.[0];
}
