import type { Lease } from '../contenders/lease.ts';
import { recipeError } from '../recipe/recipe-error.ts';

/** Runs `work` under a lease and always releases it. Throws `lost` if the lease was lost meanwhile. */
export async function runWith<T>(lease: Lease, work: (lease: Lease) => Promise<T> | T): Promise<T> {
  let result: T;
  try {
    result = await work(lease);
  } catch (error) {
    // Do not let a release error hide the original one.
    await lease.release().catch(() => undefined);
    throw error;
  }
  const { state } = lease;
  await lease.release();
  if (state === 'lost') throw recipeError('lost', lease.path);
  return result;
}
