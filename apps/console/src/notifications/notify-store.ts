import { codeOf } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import { createUnder } from '@reeve/recipes';
import * as z from 'zod';

/** A webhook that receives problem notifications. */
export interface NotifyTarget {
  readonly name: string;
  readonly url: string;
  readonly when: 'problems';
  readonly createdAt: number;
  readonly createdBy?: string;
}

/** A problem that was reported and has not been reported as resolved. */
export interface ReportedProblem {
  readonly key: string;
  readonly code: string;
  readonly message: string;
  readonly since?: number;
}

/** The problems last reported to the targets. */
export interface ReportedProblems {
  /** Time of the last notification, in milliseconds since the epoch. */
  readonly at: number;
  readonly problems: readonly ReportedProblem[];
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
const reported = z.object({
  at: time,
  problems: z.array(z.object({ key: z.string(), code: z.string(), message: z.string(), since: time.exactOptional() })),
});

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
    const folder = await orUndefined(this.#client.getChildren(`${this.#folder}/targets`));
    const names = (folder ?? []).toSorted();
    const all = await Promise.all(names.map((name) => this.#read(`targets/${name}`, target)));
    return all.flatMap((one, at) => (one === undefined ? [] : [{ name: names[at] as string, ...one.value }]));
  }

  /** Adds or replaces a target. */
  async put({ name, ...record }: NotifyTarget): Promise<void> {
    if (await this.#create(`targets/${name}`, record)) return;
    await this.#client.setData(`${this.#folder}/targets/${name}`, encode(record));
  }

  /** Returns whether the target existed. */
  async remove(name: string): Promise<boolean> {
    try {
      await this.#client.delete(`${this.#folder}/targets/${name}`);
      return true;
    } catch (error) {
      if (codeOf(error) === 'no_node') return false;
      throw error;
    }
  }

  /** Returns the reported problems and their znode version, creating the record on first use. */
  async reported(): Promise<{ readonly value: ReportedProblems; readonly version: number }> {
    for (;;) {
      const known = await this.#read('told', reported);
      if (known !== undefined) return known;
      await this.#create('told', { at: 0, problems: [] });
    }
  }

  /**
   * Writes the reported problems and the notification tasks in one transaction. Refused if another console was first.
   */
  async recordReported(
    next: ReportedProblems,
    version: number,
    parts: readonly TransactionPart[],
  ): Promise<'written' | 'refused'> {
    try {
      const record = { op: 'setData', path: `${this.#folder}/told`, data: encode(next), version } as const;
      await this.#client.multi([record, ...parts]);
      return 'written';
    } catch (error) {
      if (codeOf(error) === 'bad_version') return 'refused';
      throw error;
    }
  }

  async #read<T>(name: string, schema: z.ZodType<T>) {
    const znode = await orUndefined(this.#client.getData(`${this.#folder}/${name}`));
    if (znode === undefined) return undefined;
    return { value: schema.parse(JSON.parse(Buffer.from(znode.data ?? []).toString())), version: znode.stat.version };
  }

  /** Returns whether the znode was created. */
  async #create(name: string, record: object): Promise<boolean> {
    try {
      await createUnder(this.#client, `${this.#folder}/${name}`, { data: encode(record), mode: 'persistent' });
      return true;
    } catch (error) {
      if (codeOf(error) === 'node_exists') return false;
      throw error;
    }
  }
}

/** Maps a missing znode to `undefined`. Access errors must still propagate. */
async function orUndefined<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (codeOf(error) !== 'no_node') throw error;
    return undefined;
  }
}

function encode(record: object): Buffer {
  return Buffer.from(JSON.stringify({ v: 1, ...record }));
}
