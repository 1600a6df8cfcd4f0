/*
 * What Apache ZooKeeper 3.8 to 3.10 takes with its default settings. The client keeps to it by default. Its default
 * `requestBytesMax` and `replyBytesMax` are within `jute.maxbuffer` and `multiRead.maxResponseBytes`.
 */

/** A longer `multiRead` fails with BadArguments since 3.8.8 and 3.9.7 (`multiRead.maxOps`). */
export const MULTI_READ_PARTS_MAX = 1_000;

/**
 * The size up to which independent writes share a transaction. ZooKeeper keeps three copies of each of its last 500
 * transactions in its heap (`ZKDatabase.addCommittedProposal`), so these take 94 MiB.
 */
export const MULTI_BYTES_TARGET = 64 * 1024;

/** The heap that a znode takes besides its data: its path, name, stat and entries in two hash tables. */
export const ZNODE_HEAP_BYTES = 400;
