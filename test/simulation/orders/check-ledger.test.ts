import { expect, test } from '@jest/globals';
import { checkLedger } from './check-ledger.ts';
import type { Cover } from './order.ts';
import type { Fact, Override } from './provider.ts';

const charge = (id: string, cover: Cover = 'none'): Fact => ({ kind: 'charge', id, item: 'bill', needs: [], cover });
const ship = (id: string): Fact => ({ kind: 'ship', id, item: 'parcel', needs: ['bill'], cover: 'none' });
const refund = (id: string): Fact => ({ kind: 'reverse', id, isHandWritten: true });
const undo = (id: string): Fact => ({ kind: 'reverse', id, isHandWritten: false });
const flag = (override: Override): Fact => ({ kind: 'override', override });
const fail = (isUndoFailed: boolean): Fact => ({ kind: 'failure', isUndoFailed });
const COMMIT: Fact = { kind: 'commit', items: ['bill'], isDone: true };

test.each<[string, readonly Fact[], readonly string[]]>([
  ['a new charge after an undo', [charge('a', 'root'), undo('a'), fail(false), charge('b'), ship('c')], []],
  ['two charges', [charge('a'), charge('b')], ['charged-twice']],
  ['two shipments', [charge('a'), ship('b'), ship('c')], ['shipped-twice']],
  [
    'two refunds and a shipment',
    [charge('a'), refund('a'), refund('a'), ship('b')],
    ['refunded-twice', 'shipped-unpaid'],
  ],
  ['a success after a refund', [charge('a'), undo('a'), { kind: 'success', items: ['bill'] }], ['succeeded-unpaid']],
  ['a failure that hides a payment', [charge('a', 'root'), fail(false)], ['not-refunded']],
  ['a failure that reports it', [charge('a', 'root'), fail(true)], []],
  ['an undo after a commit', [charge('a', 'root'), COMMIT, undo('a')], ['refunded-after-commit']],
  ['keep after a hand-written refund', [charge('a'), refund('a'), flag('keep'), ship('b')], []],
  ['keep after an undo', [charge('a', 'root'), undo('a'), flag('keep'), ship('b')], ['shipped-unpaid']],
  ['a second charge after keep', [charge('a'), flag('keep'), charge('b')], ['charged-twice']],
  ['fresh after a charge without an undo', [charge('a'), flag('repeat'), charge('b')], []],
  ['fresh after a charge with one', [charge('a', 'child'), flag('repeat'), charge('b')], ['charged-twice']],
  ['a flag that comes too late', [charge('a'), charge('b'), flag('anything')], ['charged-twice']],
])('checkLedger() judges %s', (_, facts, rules) => {
  const ledger = facts.map((fact, position) => ({ ...fact, order: '0', at: { atMs: 0, position } }));
  expect([...checkLedger(ledger)].map(({ rule }) => rule)).toEqual(rules);
});
