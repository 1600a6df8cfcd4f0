import { beforeEach, expect, test } from '@jest/globals';
import { type AuditEvent, type AuditPosition, type AuditQuery, toAuditEntry } from '@reeve/tasks/audit';
import { eraseAudit, insertAudit, listAudit, pruneAudit, readAuditEnds } from '../src/database/audit-table.ts';
import type { Driver } from '../src/database/driver.ts';
import { idOf, range } from './runs.ts';

const KEY: AuditEvent = { by: 'Ada\0\ud800', action: 'key.create', object: 'key:ci', call: 'POST /tokens' };
const SIGNAL: AuditEvent = { by: 'app', action: 'task.signal', call: 'POST /tasks/{id}/signals/{name}' };
const FOREVER = { retainMs: 1e12, retainBytes: 1e12 };

const entryAt = (at: number, event: AuditEvent) => toAuditEntry(event, { id: `e${at}`, firstAt: at, lastAt: at });

/** Defines the tests of the audit tables that every kind of database must pass. */
export function testAuditContract(getDriver: () => Driver): void {
  const insert = (entries: Parameters<typeof insertAudit>[2], namespace = 'a') =>
    getDriver().transaction((sql) => insertAudit(sql, namespace, entries));
  const prune = async (limits: Partial<typeof FOREVER>, now: number) => {
    while ((await getDriver().transaction((sql) => pruneAudit(sql, { ...FOREVER, ...limits }, now))) === 'more');
  };
  const listAll = async (query: Partial<AuditQuery> = {}, namespace = 'a') => {
    const ids: string[] = [];
    let before: AuditPosition | undefined;
    do {
      const page = await listAudit(getDriver(), namespace, { limit: 1_000, ...query, before });
      ids.push(...page.entries.map(({ id }) => id));
      before = page.next;
    } while (before !== undefined);
    return ids;
  };

  beforeEach(async () => {
    for (const table of ['reeve_audit', 'reeve_audit_totals']) await getDriver().query(`DELETE FROM ${table}`);
  });

  test('insertAudit() stores an entry once, in its latest version', async () => {
    const entry = entryAt(1, KEY);
    for (const times of [1, 3, 3, 2]) await insert([{ ...entry, times }]);
    expect(await listAudit(getDriver(), 'a', { limit: 5, by: KEY.by.toUpperCase() })).toEqual({
      entries: [{ ...entry, times: 3 }],
    });
  });

  test('listAudit() filters and pages within one namespace', async () => {
    await insert([
      entryAt(1, KEY),
      entryAt(2, { ...KEY, outcome: 'refused' }),
      ...range(5).map((n) => entryAt(n + 3, SIGNAL)),
    ]);
    await insert([entryAt(9, KEY)], 'b');
    expect(await listAll({ limit: 2 })).toEqual(['e7', 'e6', 'e5', 'e4', 'e3', 'e2', 'e1']);
    expect(await listAll({ object: 'ci', limit: 1 })).toEqual(['e2', 'e1']);
    expect(await listAll({ action: ['key.create'], outcome: ['refused'] })).toEqual(['e2']);
    expect(await listAll({ by: 'app', since: 4, until: 6 })).toEqual(['e5', 'e4']);
    expect(await getDriver().transaction((sql) => eraseAudit(sql, 'a'))).toBe('done');
    expect([await listAll(), await listAll({}, 'b')]).toEqual([[], ['e9']]);
  });

  test('listAudit() finds a part of a name or an address, and the short id of a task', async () => {
    const changed = { by: 'ada@example.com', action: 'task.cancel', call: 'POST /tasks/change' } as const;
    await insert([
      entryAt(1, { ...changed, object: `task:${idOf(0xab)}`, address: '10.0.0.7' }),
      entryAt(2, { ...changed, taskIds: [idOf(0xab), idOf(2)] }),
      ...range(30).map((n) => entryAt(n + 3, { ...SIGNAL, by: `app-${n}`, object: `task:${idOf(n + 3)}` })),
    ]);
    const short = idOf(0xab).slice(-8);
    for (const query of [{ by: 'ADA' }, { by: '@example' }, { object: short }, { object: `task:${short}` }])
      expect([query, await listAll(query)]).toEqual([query, ['e2', 'e1']]);
    expect([await listAll({ address: '0.0.7' }), await listAll({ by: 'a_a' })]).toEqual([['e1'], []]);
    expect(await listAll({ by: 'app-', limit: 7 })).toHaveLength(30);
  });

  test('pruneAudit() makes room in the largest category, deletes by age in all, and says where each ends', async () => {
    await insert([entryAt(1, KEY), ...range(200).map((n) => entryAt(n + 2, SIGNAL))]);
    await prune({ retainBytes: 10_000 }, 1_000);
    const kept = await listAll();
    expect([kept.length < 25, kept[0], kept.at(-1)]).toEqual([true, 'e201', 'e1']);
    expect(await readAuditEnds(getDriver(), 'a')).toEqual({ signals: 202 - kept.length });
    await prune({ retainMs: 800 }, 1_000);
    expect([await listAll(), await readAuditEnds(getDriver(), 'a')]).toEqual([
      ['e201', 'e200'],
      { signals: 199, access: 1 },
    ]);
  });
}
