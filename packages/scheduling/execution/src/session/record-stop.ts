import { codeOf, type Logger, messageOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { recordWorkerStop, type WorkerStop } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';

/** An unresponsive coordinator must not delay the shutdown for long. */
const RECORD_MS_MAX = 2_000;

export interface StopOptions {
  readonly layout: Layout;
  readonly workerId: string;
  readonly stop: WorkerStop;
  readonly logger: Logger;
}

/** Records a graceful stop if the coordinator is reachable. Never rejects. */
export async function tryRecordStop(client: Coordination, { logger, ...record }: StopOptions): Promise<void> {
  if (client.state !== 'connected') return;
  try {
    await recordWorkerStop(client, record, { timeoutMs: RECORD_MS_MAX });
  } catch (error) {
    const facts = { workerId: record.workerId, code: codeOf(error), reason: messageOf(error) };
    logger.warn({ event: 'stop_not_recorded', ...facts }, 'cannot record the graceful stop; closing the session');
  }
}
