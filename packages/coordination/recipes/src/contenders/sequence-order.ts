const SEQUENCE_DIGITS = 10;

/** The suffix of a sequential znode (`%010d` in ZooKeeper's `PrepRequestProcessor`). */
const SEQUENCED = /\d{10}$/;

/**
 * Returns the sequential children, sorted by sequence number. Prefixes are ignored, so clients that name their znodes
 * differently still contend with each other.
 */
export function sortContenders(children: readonly string[]): readonly string[] {
  return children.filter((name) => SEQUENCED.test(name)).sort((a, b) => parseSequence(a) - parseSequence(b));
}

export function parseSequence(name: string): number {
  return Number(sequenceSuffix(name));
}

/** Returns the zero-padded sequence suffix of a znode name. */
export function sequenceSuffix(name: string): string {
  return name.slice(-SEQUENCE_DIGITS);
}
