import { createHash } from 'node:crypto';
import * as z from 'zod';
import { foldName, type Person } from './person.ts';
import { KEY_SESSION_MS } from './session-lifetime.ts';

/** A sign-out outlasts every session that it ends, whatever the clocks of the consoles say. */
export const KEEP_MS = 2 * KEY_SESSION_MS;
const ENTRIES_MAX = 5_000;
export const REMOVED_MAX = 2_000;

/**
 * Each sign-out has a stamp above all earlier ones, and a session carries the latest stamp that its console knew at
 * the sign-in. So the order of the two does not depend on any clock.
 */
export const signOutsSchema = z.object({
  /** Stamps by hashed name. */
  stamps: z.record(z.string(), z.int()),
  latest: z.int(),
  /** Sessions below this stamp have ended, because the list was full. */
  floor: z.int(),
  /** The people who may not sign in: the name under which each was removed, by the hashes of their names. */
  removed: z.record(z.string(), z.string()).exactOptional(),
});

export type SignOuts = z.infer<typeof signOutsSchema>;

export const NO_SIGN_OUTS: SignOuts = { stamps: {}, latest: 0, floor: 0 };

export interface SignOutTimes {
  /** The writer's clock. It keeps stamps rising after the restore of a backup. */
  readonly now: number;
  /** The coordinator's time of the previous write. A writer whose clock is ahead must not expire entries. */
  readonly writtenAt: number;
}

export function addSignOut(known: SignOuts, name: string, { now, writtenAt }: SignOutTimes): SignOuts {
  const latest = Math.max(known.latest + 1, now, writtenAt);
  const entries = Object.entries({ ...known.stamps, [hashName(name)]: latest })
    .filter(([, stamp]) => stamp > writtenAt - KEEP_MS)
    .toSorted(([, a], [, b]) => b - a);
  const floor = entries[ENTRIES_MAX]?.[1] ?? known.floor;
  return { ...known, stamps: Object.fromEntries(entries.slice(0, ENTRIES_MAX)), latest, floor };
}

/** Whether one of the names was signed out after `stamp`. */
export function isSignedOut({ stamps, latest, floor }: SignOuts, names: readonly string[], stamp: number): boolean {
  return stamp < latest && (stamp < floor || names.some((name) => (stamps[hashName(name)] ?? 0) > stamp));
}

export function addRemoval(known: SignOuts, person: Person): SignOuts {
  const added = person.map((name) => [hashName(name), person[0] ?? name]);
  return { ...known, removed: { ...known.removed, ...Object.fromEntries(added) } };
}

/** Lifts the removal that covers the name, under all names of that person. */
export function liftRemoval(known: SignOuts, name: string): SignOuts {
  const lifted = known.removed?.[hashName(name)];
  return {
    ...known,
    removed: Object.fromEntries(Object.entries(known.removed ?? {}).filter(([, one]) => one !== lifted)),
  };
}

export function isRemoved({ removed }: SignOuts, person: Person): boolean {
  return removed !== undefined && person.some((name) => removed[hashName(name)] !== undefined);
}

export function listRemoved({ removed = {} }: SignOuts): readonly string[] {
  return [...new Set(Object.values(removed))];
}

function hashName(name: string): string {
  return createHash('sha256').update(foldName(name)).digest('base64url').slice(0, 22);
}
