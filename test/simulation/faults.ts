import { actionsOn } from './action.ts';
import type { Cluster, Node } from './cluster.ts';
import { linkFaults } from './runtime/socket.ts';

interface Target {
  readonly cluster: Cluster;
  readonly node: Node;
}

const fault = actionsOn<Target, void>();
const coordinatorFault = actionsOn<Cluster, void>();

/** The last value outlasts a session. */
const OUTAGE_MS = [50, 400, 1_200, 3_000];
const DOWN_MS = [10, 300, 1_500];

function shutDown({ cluster, node }: Target, how: 'drain' | 'stop', downMs: number): void {
  const { shutdown, process } = node;
  node.shutdown = undefined;
  if (shutdown === undefined) return;
  process.after(0, async () => {
    await shutdown[how]();
    if (shutdown.workerId !== undefined) cluster.stoppedWorkers.set(shutdown.workerId, node.name);
    cluster.restart(node, downMs);
  });
}

function crashLeader({ world }: Cluster, downMs: number): void {
  const { leader } = world;
  leader?.kill();
  world.timeline.after(downMs, () => leader?.start());
}

/** Faults of the connections or the scheduling of any process. */
export const LINK_FAULTS = {
  /** The next transaction arrives, but no reply does; the connection closes `ms` later. */
  'lose-reply': fault({ ms: [1, 5, 30, 200, 900] }, ({ node }, { ms }) => {
    linkFaults(node.process).lostReply = { closeAfterMs: ms };
  }),

  /** Each of the next `connections` connections breaks after `replies` replies, also within one logical read. */
  cut: fault({ replies: [0, 1, 2, 4, 7], connections: [1, 1, 3] }, ({ node }, { replies, connections }) => {
    linkFaults(node.process).cut = { replies, connections };
  }),

  /** Breaks the connection now. Data in flight may be lost, and each end notices on its own. */
  reset: fault({}, ({ cluster: { world }, node }) => {
    for (const id of world.members.keys()) world.network.reset(node.process.place, id);
  }),

  /** Closes the connection, and refuses new ones for `ms`. The process misses the events of that time. */
  disconnect: fault({ ms: OUTAGE_MS }, ({ cluster, node }, { ms }) => {
    const faults = linkFaults(node.process);
    faults.offlineUntilMs = cluster.world.timeline.nowMs + ms;
    faults.socket?.dropRepliesAndClose(0);
  }),

  /** Blocks replies, or both directions. */
  partition: fault({ ms: OUTAGE_MS, bothWays: [0, 1] }, ({ cluster: { world }, node }, { ms, bothWays }) => {
    for (const id of world.members.keys()) {
      world.network.block(id, node.process.place);
      if (bothWays === 1) world.network.block(node.process.place, id);
    }
    world.timeline.after(ms, () => world.network.heal());
  }),

  /** Delays one process only. A slow primary beside a fast client acts on stale state. */
  slow: fault({ latencyMs: [5, 20, 80, 250], ms: [400, 2_000] }, ({ cluster, node }, { latencyMs, ms }) => {
    const faults = linkFaults(node.process);
    faults.latencyMs = latencyMs;
    cluster.world.timeline.after(ms, () => {
      faults.latencyMs = 0;
    });
  }),

  pause: fault({ ms: OUTAGE_MS }, ({ cluster, node: { process } }, { ms }) => {
    if (process.isPaused) return;
    process.pause();
    cluster.handlers.processPaused(process);
    cluster.world.timeline.after(ms, () => process.resume());
  }),
} as const;

/** Faults that end a master or worker. It restarts `downMs` after its exit. */
export const EXIT_FAULTS = {
  kill: fault({ downMs: DOWN_MS }, ({ cluster, node }, { downMs }) => cluster.restart(node, downMs)),
  'kill-after': fault({ writes: [1, 2, 3, 5, 8] }, ({ cluster, node }, { writes }) =>
    cluster.afterWrites(writes, () => cluster.restart(node, 10)),
  ),
  /** The host leaves for good. */
  leave: fault({}, ({ cluster, node }) => cluster.remove(node)),
  drain: fault({ downMs: DOWN_MS }, (target, { downMs }) => shutDown(target, 'drain', downMs)),
  stop: fault({ downMs: DOWN_MS }, (target, { downMs }) => shutDown(target, 'stop', downMs)),
  /** Restarts a worker with the next release. */
  upgrade: fault({ keeperMs: [0, 400, 3_000], killed: [0, 0, 1] }, (target, { keeperMs, killed }) => {
    const { cluster, node } = target;
    cluster.upgrade(node, keeperMs);
    if (killed === 1 || node.shutdown === undefined) cluster.restart(node, 10);
    else shutDown(target, 'drain', 10);
  }),
} as const;

/** Faults of the coordinator that leads. */
export const COORDINATOR_FAULTS = {
  crash: coordinatorFault({ downMs: DOWN_MS }, (cluster, { downMs }) => crashLeader(cluster, downMs)),

  'crash-after': coordinatorFault({ writes: [1, 2, 3, 5, 8] }, (cluster, { writes }) =>
    cluster.afterWrites(writes, () => crashLeader(cluster, 10)),
  ),

  freeze: coordinatorFault({ ms: OUTAGE_MS }, ({ world }, { ms }) => {
    const { leader } = world;
    leader?.pause();
    world.timeline.after(ms, () => leader?.resume());
  }),

  /** Raises the mean latency of the whole network. */
  congest: coordinatorFault({ latencyMs: [5, 40], ms: [400, 2_000] }, ({ world }, { latencyMs, ms }) => {
    const { network } = world;
    network.conditions = { ...network.conditions, delayMs: latencyMs };
    world.timeline.after(ms, () => {
      network.conditions = { ...network.conditions, delayMs: 0.5 };
    });
  }),
} as const;

export const FAULTS = { ...LINK_FAULTS, ...EXIT_FAULTS, ...COORDINATOR_FAULTS };

export type FaultName = keyof typeof FAULTS;
