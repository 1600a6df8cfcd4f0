/** What a journal records about each child. A parent may have tens of thousands, so many share one entry. */

export interface ChildMark {
  /** The last outcome before its submit. Absent until the handler has submitted it again after a cut. */
  readonly after?: number | undefined;
  /** The number of the outcome with which the handler has received its failure. */
  readonly failedAt?: number | undefined;
  /** How often a retry has replaced its task. */
  readonly generation: number;
  readonly repeatable: boolean;
}

type Stored = readonly [after: number | null, failedAt?: number | null, generation?: number, repeatable?: 0 | 1];

export const ChildMarks = {
  encode({ after, failedAt, generation, repeatable }: ChildMark): Stored {
    if (failedAt === undefined && generation === 0 && !repeatable) return [after ?? null];
    return [after ?? null, failedAt ?? null, generation, repeatable ? 1 : 0];
  },
  decode(stored: unknown): ChildMark {
    const [after, failedAt, generation = 0, repeatable] = stored as Stored;
    return { after: after ?? undefined, failedAt: failedAt ?? undefined, generation, repeatable: repeatable === 1 };
  },
};

const REF_LENGTH_MAX = 24;

/** The key of a child's mark: its `childKey`, or the start and a 64-bit hash of a long one. */
export function toChildRef(key: string): string {
  if (key.length <= REF_LENGTH_MAX) return key;
  let [low, high] = [0x811c9dc5, 0x9e3779b9];
  for (let at = 0; at < key.length; at += 1) {
    low = Math.imul(low ^ key.charCodeAt(at), 0x01000193);
    high = Math.imul((high ^ (high >>> 15)) + key.charCodeAt(at), 0x85ebca6b);
  }
  return `${key.slice(0, 10)}…${[low, high].map((half) => (half >>> 0).toString(36).padStart(7, '0')).join('')}`;
}

/** The key under which a child is submitted. Each generation is a new task. */
export function toRunKey(childKey: string, generation = 0): string {
  return generation === 0 ? childKey : `${childKey} (run ${generation + 1})`;
}

/** Reverses `toRunKey`. */
export function parseRunKey(runKey: string): { readonly key: string; readonly generation: number } {
  const [, key = runKey, run = 1] = /^(.*) \(run (\d+)\)$/s.exec(runKey) ?? [];
  return { key, generation: Number(run) - 1 };
}
