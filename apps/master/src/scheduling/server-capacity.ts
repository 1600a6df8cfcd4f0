import type { Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { readBounds, readCapacityBytes } from '@reeve/task-store';
import { type Backlogs, type Layout, NAMESPACE_DEFAULT, namespaceAt } from '@reeve/tasks';
import type { ServerKind } from './retention-limits.ts';

export interface ServerQuery {
  readonly client: Coordination;
  readonly layout: Layout;
  /** What the watch events suggest. It decides only if the capacity is hidden, as it is behind a chroot. */
  readonly suggested: ServerKind;
  readonly maxBacklogs: Backlogs;
  readonly logger: Logger;
}

export interface ServerFacts {
  readonly server: ServerKind;
  readonly capacityBytes: number | undefined;
}

/**
 * Only Reeve's coordinators state their capacity. ZooKeeper accepts writes until it runs out of memory, so a namespace
 * that nothing else bounds gets a warning.
 */
export async function inspectServer(query: ServerQuery): Promise<ServerFacts> {
  const capacityBytes = await readCapacityBytes(query.client);
  const server = capacityBytes === undefined ? query.suggested : 'reeve';
  if (server === 'zookeeper') await warnIfUnbounded(query);
  return { server, capacityBytes };
}

async function warnIfUnbounded({ client, layout, maxBacklogs, logger }: ServerQuery): Promise<void> {
  const { tasks, bytes } = await readBounds(client, layout.root);
  const namespace = namespaceAt(layout.root)?.namespace ?? NAMESPACE_DEFAULT;
  // The default namespace cannot have a quota.
  const isBounded = namespace === NAMESPACE_DEFAULT ? maxBacklogs.size > 0 : (tasks ?? bytes) !== undefined;
  if (!isBounded) {
    logger.warn(
      { event: 'namespace_unbounded', namespace },
      'the namespace has no quota, so a backlog can exhaust the memory of ZooKeeper',
    );
  }
}
