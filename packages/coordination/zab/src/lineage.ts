import type { Reader, Writer } from '@reeve/wire';
import { epochOf } from './zxid.ts';

/** The start of an established epoch in the committed history. */
export interface EpochStart {
  readonly epoch: number;
  /** The last zxid before the epoch. No later entry of an earlier epoch is committed. */
  readonly after: number;
  /** Its leader's random number. Members that forgot their promises can establish an epoch twice, with another tag. */
  readonly tag: number;
}

/**
 * What a member knows about the committed history. It may be stored late or be lost: an outdated lineage is still true,
 * and only protects fewer writes.
 */
export interface Lineage {
  /** Everything up to this zxid is committed, and on this member's disk. */
  readonly committed: number;
  /** The latest epochs, oldest first. Stored data may lack those before the first that it lists. */
  readonly starts: readonly EpochStart[];
}

/** A leader's description of its history, which a learner checks before it lets the leader change its disk. */
export interface LeaderHistory {
  readonly cluster: string;
  readonly lastZxid: number;
  readonly starts: readonly EpochStart[];
}

const STARTS_MAX = 1_000;
const START_BYTES = 16;

export function appendStart(starts: readonly EpochStart[], start: EpochStart): readonly EpochStart[] {
  return [...starts.filter(({ epoch }) => epoch < start.epoch), start].slice(-STARTS_MAX);
}

/** Whether a history with this epoch start cannot contain `zxid`. */
export function excludes({ epoch, after }: EpochStart, zxid: number): boolean {
  return after < zxid && epochOf(zxid) < epoch;
}

/** Whether following the leader would destroy committed entries of a log that ends at `lastZxid`. */
export function lacksWrites(leader: LeaderHistory, own: Lineage & { readonly lastZxid: number }): boolean {
  if (own.committed > leader.lastZxid) return true;
  const tags = new Map(own.starts.map(({ epoch, tag }) => [epoch, tag]));
  // After a fork, equal zxids name different entries.
  const isFork = ({ epoch, tag }: EpochStart) => epoch <= epochOf(own.lastZxid) && (tags.get(epoch) ?? tag) !== tag;
  return leader.starts.some((start) => excludes(start, own.committed) || isFork(start));
}

export function writeStarts(writer: Writer, starts: readonly EpochStart[]): void {
  writer.int(starts.length);
  for (const { epoch, after, tag } of starts) {
    writer.int(epoch);
    writer.long(after);
    writer.int(tag);
  }
}

/** @throws WireError if the list is malformed */
export function readStarts(reader: Reader): EpochStart[] {
  const length = reader.count(START_BYTES);
  return Array.from({ length }, () => ({ epoch: reader.int(), after: reader.long(), tag: reader.int() }));
}
