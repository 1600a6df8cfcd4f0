import type { ZabStatus } from '../status.ts';

/**
 * A leader's progress in establishing its epoch. It waits for a quorum to join, so that it can choose an unused epoch;
 * then for a quorum to promise that epoch; then for a quorum, including itself, to have its history on disk.
 */
export type LeadingPhase = 'discovering' | 'asking' | 'synchronizing' | 'established';

/** The phases as reported to operators, following the Zab paper. */
export const STATUS_PHASES = {
  discovering: 'discovering',
  asking: 'discovering',
  synchronizing: 'synchronizing',
  established: 'serving',
} as const satisfies Record<LeadingPhase, ZabStatus['phase']>;
