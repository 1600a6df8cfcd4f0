import { MEBIBYTE } from '@reeve/base/units';
import { FINISHED_TASK_BYTES, type Retention } from '@reeve/scheduler';

type Limits = Pick<Retention, 'retainFinishedMax' | 'retainFinishedBytes'>;

const DEFAULTS: Limits = { retainFinishedMax: 100_000, retainFinishedBytes: 512 * MEBIBYTE };

/**
 * Finished tasks alone must not make the coordinators refuse new work. Failed tasks have an allowance of their own, and
 * deletion can lag by a factor of two, so four times the limits must fit in half of the capacity.
 */
const CAPACITY_SHARE = 1 / 8;
/** The share for failed families that each exceed the limits. */
const FAMILY_SHARE = 1 / 4;

/** Completes the configured limits with the defaults for the capacity, which may be infinite. */
export function chooseRetentionLimits(
  configured: Partial<Limits>,
  capacityBytes: number,
): Limits & { readonly retainFamilyBytes: number } {
  const bytes = Math.ceil(capacityBytes * CAPACITY_SHARE);
  return {
    retainFinishedMax:
      configured.retainFinishedMax ?? Math.min(DEFAULTS.retainFinishedMax, Math.ceil(bytes / FINISHED_TASK_BYTES)),
    retainFinishedBytes: configured.retainFinishedBytes ?? Math.min(DEFAULTS.retainFinishedBytes, bytes),
    retainFamilyBytes: Number.isFinite(capacityBytes)
      ? Math.ceil(capacityBytes * FAMILY_SHARE)
      : DEFAULTS.retainFinishedBytes,
  };
}
