import { hash32 } from '@reeve/base';
import { buckets } from '@reeve/tasks';

/** The parent znodes of schedule definitions and tick records. */
export const SCHEDULE_FOLDERS = ['schedules', 'ticks'] as const;

export class SchedulePaths {
  readonly #root: string;
  readonly #schedules: string;

  constructor(root: string) {
    this.#root = root;
    this.#schedules = `${root}/schedules/`;
  }

  get folders(): readonly string[] {
    return SCHEDULE_FOLDERS.map((folder) => `${this.#root}/${folder}`);
  }

  buckets(folder: (typeof SCHEDULE_FOLDERS)[number]): readonly string[] {
    return buckets.map((bucket) => `${this.#root}/${folder}/${bucket}`);
  }

  schedule(name: string): string {
    return `${this.#root}/schedules/${bucketOf(name)}/${name}`;
  }

  ticks(name: string): string {
    return `${this.#root}/ticks/${bucketOf(name)}/${name}`;
  }

  /** Returns the name of the schedule whose definition is at `path`, if any. */
  nameAt(path: string): string | undefined {
    if (!path.startsWith(this.#schedules)) return undefined;
    const name = path.slice(this.#schedules.length + 3);
    return name === '' ? undefined : name;
  }
}

function bucketOf(name: string): string {
  return buckets[hash32(name, 0) % buckets.length] as string;
}
