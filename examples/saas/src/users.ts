import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';

export const User = z.object({ email: z.email().toLowerCase(), name: z.string().trim().min(1).max(200) });
export type User = z.infer<typeof User>;

/** Stores one file per user, so that the example needs no database. */
export class Users {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async open(): Promise<void> {
    await mkdir(this.#directory, { recursive: true });
  }

  /** Idempotent, because a task may run more than once. */
  async upsert(user: User): Promise<void> {
    const temporary = join(this.#directory, `${randomUUID()}.tmp`);
    await writeFile(temporary, JSON.stringify(user));
    await rename(temporary, join(this.#directory, `${createHash('sha256').update(user.email).digest('hex')}.json`));
  }

  async count(): Promise<number> {
    return (await readdir(this.#directory)).filter((name) => name.endsWith('.json')).length;
  }
}
