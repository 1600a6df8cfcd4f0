import { randomUUID } from 'node:crypto';
import { readdir, readFile, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** An `exclusive` visitor must be alone. `shared` visitors may overlap, up to `limit`. */
export interface Visit {
  readonly room: string;
  readonly as: 'exclusive' | 'shared';
  readonly limit?: number;
}

/**
 * Simulates a critical section in a directory. The visitor keeps a file there while it is inside, and writes a `met-…`
 * file if it finds a visitor that the lock should have excluded. Exclusive visitors increment the file `count`.
 * `CompanyRoom.java` and `company.py` do the same.
 */
export async function visit({ room, as, limit = Number.POSITIVE_INFINITY }: Visit): Promise<void> {
  const own = join(room, `${as}-${randomUUID()}`);
  await writeFile(own, '', { flag: 'wx' });
  await look({ room, as, limit });
  if (as === 'exclusive') {
    const before = Number(await readFile(join(room, 'count'), 'utf8'));
    await writeFile(join(room, 'count'), String(before + 1));
  }
  await look({ room, as, limit });
  await unlink(own);
}

async function look({ room, as, limit }: Required<Visit>): Promise<void> {
  const inside = await readdir(room);
  const alone = inside.filter((name) => name.startsWith('exclusive-')).length;
  const shared = inside.filter((name) => name.startsWith('shared-')).length;
  const isFine = alone === 0 ? shared <= limit : alone === 1 && shared === 0;
  if (!isFine) await writeFile(join(room, `met-${as}-${alone}-${shared}-${randomUUID()}`), '');
}

/** Initialises a directory for `visit`. */
export async function openRoom(room: string): Promise<string> {
  await writeFile(join(room, 'count'), '0');
  return room;
}

/** Returns the number of exclusive visits, and the violations of mutual exclusion. */
export async function roomFacts(room: string): Promise<{ readonly count: number; readonly met: readonly string[] }> {
  const met = (await readdir(room)).filter((name) => name !== 'count');
  return { count: Number(await readFile(join(room, 'count'), 'utf8')), met };
}
