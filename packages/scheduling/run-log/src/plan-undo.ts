import type { Call } from './call.ts';

/**
 * Returns the calls that a failed or cancelled run has yet to undo, newest first. Calls without a numbered outcome, such as
 * the steps of a workflow, have to be listed after those that they follow.
 */
export function planUndo(log: readonly Call[]): readonly Call[] {
  const toPlace = ({ order, state }: Call) => order ?? (state === 'succeeded' ? 0 : Number.MAX_SAFE_INTEGER);
  return log
    .filter(({ undo }) => undo === 'due' || undo === 'begun')
    .sort((a, b) => toPlace(a) - toPlace(b))
    .reverse();
}
