import { fallBackOn, ignoreCodes } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import { createUnder } from '@reeve/recipes';
import * as z from 'zod';
import { encodeRecord } from '../records.ts';

/** A webhook that receives problem notifications. */
export interface NotifyTarget {
  readonly name: string;
  readonly url: string;
  readonly when: 'problems';
  readonly createdAt: number;
  readonly createdBy?: string;
}

export const TARGET_NAME_RULE = '1 to 64 letters, digits, ".", "_" and "-"';
const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;

const time = z.number();
const target = z.object({
  url: z.string(),
  when: z.literal('problems'),
  createdAt: time,
  createdBy: z.string().exactOptional(),
});
/** A problem that was reported and has not been reported as resolved. */
const reportedProblem = z.object({ key: z.string(), code: z.string(), message: z.string(), since: time.optional() });
export type ReportedProblem = z.infer<typeof reportedProblem>;

/** The problems last reported to the targets, and the time of that notification. */
const reported = z.object({ at: time, problems: z.array(reportedProblem).readonly() });
export type ReportedProblems = z.infer<typeof reported>;

export function isTargetName(text: string): boolean {
  return NAME.test(text);
}

/** Stores notification targets and reported problems, in znodes that only operators can read. */
export class NotifyStore {
  readonly #client: Coordination;
  readonly #folder: string;

  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#folder = `${root}/notify`;
  }

  async targets(): Promise<readonly NotifyTarget[]> {
    const folder = await this.#client.getChildren(`${this.#folder}/targets`).catch(ignoreCodes('no_node'));
    const names = (folder ?? []).toSorted();
    const all = await Promise.all(names.map((name) => this.#read(`targets/${name}`, target)));
    return all.flatMap((one, at) => (one === undefined ? [] : [{ name: names[at] as string, ...one.value }]));
  }

  /** Adds or replaces a target. */
  async put({ name, ...record }: NotifyTarget): Promise<void> {
    if (await this.#create(`targets/${name}`, record)) return;
    await this.#client.setData(`${this.#folder}/targets/${name}`, encodeRecord(record));
  }

  /** Returns whether the target existed. */
  remove(name: string): Promise<boolean> {
    return this.#client.delete(`${this.#folder}/targets/${name}`).then(() => true, fallBackOn('no_node', false));
  }

  /** Returns the reported problems and their znode version, creating the record on first use. */
  async reported(): Promise<{ readonly value: ReportedProblems; readonly version: number }> {
    for (;;) {
      const known = await this.#read('told', reported);
      if (known !== undefined) return known;
      await this.#create('told', { at: 0, problems: [] });
    }
  }

  /** Writes the reported problems and the notification tasks in one transaction, unless another console was first. */
  async recordReported(next: ReportedProblems, version: number, parts: readonly TransactionPart[]): Promise<void> {
    const record = { op: 'setData', path: `${this.#folder}/told`, data: encodeRecord(next), version } as const;
    await this.#client.multi([record, ...parts]).catch(ignoreCodes('bad_version'));
  }

  async #read<T>(name: string, schema: z.ZodType<T>) {
    const znode = await this.#client.getData(`${this.#folder}/${name}`).catch(ignoreCodes('no_node'));
    if (znode === undefined) return undefined;
    return { value: schema.parse(JSON.parse(Buffer.from(znode.data ?? []).toString())), version: znode.stat.version };
  }

  /** Returns whether the znode was created. */
  #create(name: string, record: object): Promise<boolean> {
    const options = { data: encodeRecord(record), mode: 'persistent' } as const;
    return createUnder(this.#client, `${this.#folder}/${name}`, options).then(
      () => true,
      fallBackOn('node_exists', false),
    );
  }
}
