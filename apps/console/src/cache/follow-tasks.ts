import type { Logger } from '@reeve/base';
import type { Reeve, TaskChange } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { TaskIndex } from '@reeve/task-index';
import { SensitiveHandlers } from '@reeve/tasks';
import type { ConsoleState } from '../console-state.ts';
import { DeclaredPaths } from '../sensitive/declared-paths.ts';
import { SharedReads } from './shared-reads.ts';
import { TaskWatcher } from './task-watcher.ts';

const OUTAGE_LOG_INTERVAL_MS = 60_000;

interface FollowOptions {
  readonly tasksMax: number | undefined;
  readonly logger: Logger;
  /** No change arrives before `watcher.run()`. */
  readonly publish: (change: TaskChange) => void;
}

/** Creates the console's copies of tasks, and connects them to the changes of tasks and of sensitive paths. */
export function followTasks(
  reeve: Reeve,
  { tasksMax, logger, publish }: FollowOptions,
): Pick<ConsoleState, 'index' | 'shared' | 'sensitive' | 'watcher'> {
  const index = new TaskIndex({ tasksMax, sensitive: new SensitiveHandlers() });
  const shared = new SharedReads();
  const sensitive = new DeclaredPaths(reeve, (handlers) => {
    index.mask(handlers);
    shared.clear();
    watcher.wake();
  });
  getSession(reeve).history.maskSearches(() => sensitive.current());
  getSession(reeve).history.hideReasons(toOutageLog(logger));
  const onChange = (change: TaskChange) => {
    if (change.kind === 'armed') shared.clear();
    else shared.forget(change.taskId);
    publish(change);
  };
  const onRewritten = (taskId: string) => shared.forget(taskId);
  const watcher: TaskWatcher = new TaskWatcher({ reeve, index, sensitive, logger, onChange, onRewritten });
  return { index, shared, sensitive, watcher };
}

/** During an outage every request fails, so most reasons are dropped. */
function toOutageLog(logger: Logger): (reason: string) => void {
  let quietUntil = 0;
  return (reason) => {
    if (performance.now() < quietUntil) return;
    quietUntil = performance.now() + OUTAGE_LOG_INTERVAL_MS;
    logger.warn(
      { event: 'console_history_unavailable', reason },
      'cannot query task history; lookups of archived tasks fail, and lists are partial',
    );
  };
}
