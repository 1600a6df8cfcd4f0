/** The cluster of a run. A plan file lists only the values that differ from these. */
export const DEFAULT_SETUP = {
  /** Seeds latencies, ids and jitter. */
  seed: 1,
  coordinators: 1,
  masters: 1,
  workers: 1,
  clients: 1,
  /** The relays of one outbox. */
  relays: 0,
  /** 1: the workers have a batch handler. 2: it has a circuit breaker too. */
  bundles: 0,
  /** 1: the workers subscribe to an event. */
  events: 0,
  /** The concurrency of each worker. */
  slots: 10,
  /** How many finished tasks the primary keeps. */
  retainMax: 100_000,
  /** The largest error of a process's wall clock. */
  clockSkewMs: 0,
  /** `w1` runs the generated durable tasks (1) or plain tasks (2) with its fallback handler. */
  fallback: 0,
  /** 1: the workers have releases, and run only the story `release`. */
  releases: 0,
  /** 1: the generated durable handlers are pinned, all to one release. */
  pinned: 0,
  /** 1: every value goes through a blob store. */
  blobs: 0,
  /** 1: a delay of about a second puts a task into the delay index, and each row is stored at once. */
  delayIndex: 0,
  /** The bandwidth of each connection of a master, worker or client, in kilobytes per second and direction. 0: unlimited. */
  linkKBps: 0,
  /** 1: each frame from a coordinator arrives by itself, so that a process can act between the events of one transaction. */
  splitFrames: 0,
  /** 1: reading the outline of a task downloads its payload, as on ZooKeeper. */
  wholeReads: 0,
  /** How many identities have a role. Each adds an entry to the ACL of every znode, and so to the size of transactions. */
  viewers: 0,
};

export type Setup = Readonly<typeof DEFAULT_SETUP>;
