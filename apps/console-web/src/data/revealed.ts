import { Store } from './store.ts';

/** The task whose sensitive values the user has revealed, until the user leaves its page. */
export const revealedTask = new Store<string | undefined>(undefined);

/** Identifies one click on Reveal, so that its requests share an audit entry. */
let view = '';

export function reveal(taskId: string): void {
  // `randomUUID` exists only in secure contexts.
  view = crypto.getRandomValues(new BigUint64Array(1)).join();
  revealedTask.set(taskId);
}

/** The query parameters of every request for a task's values. Without them, merely opening a page would reveal them. */
export function toMaskQuery(taskId: string): string {
  return revealedTask.value === taskId.toLowerCase() ? `masked=false&view=${view}` : 'masked=true';
}
