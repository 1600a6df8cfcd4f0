import { Store } from './store.ts';

/** The task whose sensitive values the user has revealed, until the user leaves its page. */
export const revealedTask = new Store<string | undefined>(undefined);

/** The query parameter of every request for a task's values. Without it, merely opening a page would reveal them. */
export function toMaskQuery(taskId: string): string {
  return `masked=${revealedTask.value !== taskId.toLowerCase()}`;
}
