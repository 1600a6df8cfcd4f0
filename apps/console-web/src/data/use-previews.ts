import type { TaskPreviews } from '@reeve/console/run-answers';
import { useEffect, useState } from 'preact/hooks';
import { request } from './api.ts';
import { authState, may } from './session.ts';

/** A payload never changes, so each preview is fetched once. */
const previews = new Map<string, string>();
authState.follow(() => previews.clear());
const CACHE_SIZE_MAX = 5_000;
/** The API's limit. */
const IDS_PER_REQUEST = 50;

/** Returns a lookup of payload previews, which arrive after the first render. Empty without the "payloads" right. */
export function usePreviews(taskIds: readonly string[]): (taskId: string) => string | undefined {
  const [, rerender] = useState({});
  const mayRead = may('payloads', 'any');
  const missing = mayRead ? taskIds.filter((taskId) => !previews.has(taskId)).slice(0, IDS_PER_REQUEST) : [];
  useEffect(() => {
    if (missing.length === 0) return;
    request<TaskPreviews>(`/tasks/previews?id=${missing.join('&id=')}`).then(
      (found) => {
        for (const taskId of missing) previews.set(taskId, found.previews[taskId] ?? '');
        for (const oldest of previews.keys()) {
          if (previews.size <= CACHE_SIZE_MAX) break;
          previews.delete(oldest);
        }
        rerender({});
      },
      // The rows are usable without previews, and the page reports an outage by itself.
      () => {},
    );
  }, [missing.join()]);
  return (taskId) => previews.get(taskId);
}
