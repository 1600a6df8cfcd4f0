import { hash32, invariant } from '@reeve/base';

/** Maximum names times members. It bounds the sort, and a pair index must fit in a double next to 29 affinity bits. */
const PAIRS_MAX = 2 ** 24;

/**
 * Assigns names to members so that their counts differ by at most one. The result is deterministic, and few names move
 * when a member joins or leaves: each name goes to the member with the highest hash affinity that has room.
 */
export function evenSplit(
  names: readonly string[],
  members: readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const split = new Map<string, string[]>(members.map((member) => [member, []]));
  if (members.length === 0) return split;
  const owners = [...members].sort();
  const due = [...new Set(names)].sort();
  const floor = Math.floor(due.length / owners.length);
  let withOneMore = due.length % owners.length;
  const taken = new Uint8Array(due.length);
  for (const pair of byAffinity(due, owners)) {
    const at = Math.floor(pair / owners.length);
    const owned = split.get(owners[pair % owners.length] as string) as string[];
    const isFull = owned.length > floor || (owned.length === floor && withOneMore === 0);
    if (taken[at] === 1 || isFull) continue;
    if (owned.length === floor) withOneMore -= 1;
    taken[at] = 1;
    owned.push(due[at] as string);
  }
  return split;
}

/** Yields all pairs as `name × members + member`, highest affinity first. */
function* byAffinity(names: readonly string[], members: readonly string[]): Generator<number> {
  const pairs = names.length * members.length;
  invariant(pairs <= PAIRS_MAX, 'the number of names times the number of members must not exceed 2^24');
  const ranked = new Float64Array(pairs);
  const seeds = members.map(toSeed);
  for (const [n, name] of names.entries()) {
    for (const [m, seed] of seeds.entries()) {
      const pair = n * members.length + m;
      ranked[pair] = (hash32(name, seed) >>> 3) * PAIRS_MAX + pair;
    }
  }
  ranked.sort();
  for (let at = pairs - 1; at >= 0; at -= 1) yield (ranked[at] as number) % PAIRS_MAX;
}

const FNV_BASIS = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Returns the seed with which `hash32` continues the FNV-1a hash of a member's name. */
function toSeed(member: string): number {
  let sum = FNV_BASIS;
  for (let at = 0; at < member.length; at += 1) sum = Math.imul(sum ^ member.charCodeAt(at), FNV_PRIME);
  return sum ^ FNV_BASIS;
}
