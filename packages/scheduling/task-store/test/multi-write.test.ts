import { describe, expect, test } from '@jest/globals';
import { ClientError, type Coordination, type ReadPart, type TransactionPart } from '@reeve/client';
import { writeMulti } from '@reeve/task-store';

const ITEMS = Array.from({ length: 500 }, (_, at) => `/item-${at}`);
const toParts = (path: string) => [{ op: 'create', path } as const];

/** A session that answers all requests in flight at once, and counts those round trips. */
function setUp(existing: readonly string[]) {
  let paths = new Set(existing);
  const seen = { created: [] as string[], roundTrips: 0, inFlightMax: 0 };
  let answers: (() => void)[] = [];
  const answerAll = () => {
    seen.roundTrips += 1;
    seen.inFlightMax = Math.max(seen.inFlightMax, answers.length);
    const due = answers;
    answers = [];
    for (const answer of due) answer();
  };
  const travel = () =>
    new Promise<void>((resolve) => {
      if (answers.push(resolve) === 1) setImmediate(answerAll);
    });
  const client = {
    multiRead: async (parts: readonly ReadPart[]) => {
      await travel();
      return parts.map(({ path }) => (paths.has(path) ? { ok: true, children: [] } : { ok: false, code: 'no_node' }));
    },
    multi: async (parts: readonly TransactionPart[]) => {
      await travel();
      const next = new Set(paths);
      for (const [failedPart, { op, path }] of parts.entries()) {
        if (op === 'delete') next.delete(path);
        else if (next.has(path)) throw new ClientError({ code: 'node_exists', outcome: 'failed', failedPart }, path);
        else next.add(path);
      }
      paths = next;
      seen.created.push(...parts.flatMap(({ op, path }) => (op === 'create' ? path : [])));
      return [];
    },
  } as unknown as Coordination;
  return { client, seen };
}

describe.each([false, true])('writeMulti() with ordered: %s', (ordered) => {
  test.each([
    ['none', () => false, 1],
    ['one', (at: number) => at === 100, 4],
    ['all', () => true, 20],
    ['the first half', (at: number) => at < 250, 20],
    ['every tenth', (at: number) => at % 10 === 9, 30],
  ])('writes the other items in order and in few round trips if it refuses %s', async (_, exists, roundTripsMax) => {
    const { client, seen } = setUp(ITEMS.filter((_, at) => exists(at)));
    const refusals = await writeMulti(client, { items: ITEMS, toParts, ordered });
    expect(refusals).toEqual(ITEMS.map((_, at) => (exists(at) ? { code: 'node_exists', part: 0 } : undefined)));
    expect(seen.created).toEqual(ITEMS.filter((_, at) => !exists(at)));
    expect(seen.roundTrips).toBeLessThanOrEqual(roundTripsMax);
    expect(seen.inFlightMax).toBeLessThanOrEqual(ordered ? 1 : 64);
  });

  test('does not refuse to create a znode that an earlier item deletes', async () => {
    const existing = ITEMS.slice(0, 20);
    const { client, seen } = setUp([...existing, '/replaced']);
    const items: TransactionPart[] = [
      ...existing.flatMap(toParts),
      { op: 'delete', path: '/replaced' },
      { op: 'create', path: '/replaced' },
    ];
    await writeMulti(client, { items, toParts: (part) => [part], ordered });
    expect(seen.created).toEqual(['/replaced']);
  });
});
