import { type IndexRows, OTHER_TENANTS } from './columns/index-rows.ts';
import type { IndexFilter } from './search/index-filter.ts';
import { selectRows } from './search/row-filter.ts';
import { STATE_NUMBERS } from './task-row.ts';

/** The unfinished tasks of one tenant. */
export interface TenantLoad {
  /** Absent for the tasks without a fairness key. */
  readonly fairnessKey?: string;
  readonly running: number;
  /** Waiting tasks that are due. */
  readonly ready: number;
}

export interface TenantLoads {
  /** The tenants with the most running tasks, then those with the most ready tasks. */
  readonly tenants: readonly TenantLoad[];
  /** The tasks of the tenants that are not listed. */
  readonly others: Omit<TenantLoad, 'fairnessKey'>;
}

const TENANTS_MAX = 100;

/** Counts the matching running and ready tasks by fairness key, in one scan. */
export function countTenants(rows: IndexRows, filter: IndexFilter, now: number): TenantLoads {
  const [running, ready] = [new Uint32Array(rows.tenants.size), new Uint32Array(rows.tenants.size)];
  const open = selectRows(rows, { ...filter, state: ['waiting', 'running'] });
  for (const block of open.oldestFirst()) countInto({ running, ready, now }, block, rows);
  const loads = Array.from(running, (count, number) => ({ number, running: count, ready: ready[number] as number }))
    .filter((load) => load.running + load.ready > 0)
    .sort((a, b) => b.running - a.running || b.ready - a.ready);
  const tenants: TenantLoad[] = [];
  const others = { running: 0, ready: 0 };
  for (const { number, ...load } of loads) {
    const fairnessKey = rows.tenants.at(number);
    if (tenants.length < TENANTS_MAX && fairnessKey !== OTHER_TENANTS) {
      tenants.push({ ...(fairnessKey !== undefined && { fairnessKey }), ...load });
      continue;
    }
    others.running += load.running;
    others.ready += load.ready;
  }
  return { tenants, others };
}

function countInto(
  { running, ready, now }: { readonly running: Uint32Array; readonly ready: Uint32Array; readonly now: number },
  block: Uint32Array,
  { columns: { cell, tenant, at }, cells: { state } }: IndexRows,
): void {
  const { waiting } = STATE_NUMBERS;
  for (let index = 0; index < block.length; index += 1) {
    const row = block[index] as number;
    const number = tenant[row] as number;
    if (state[cell[row] as number] !== waiting) running[number] = (running[number] as number) + 1;
    else if ((at[row] as number) <= now) ready[number] = (ready[number] as number) + 1;
  }
}
