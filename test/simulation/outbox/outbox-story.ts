import { sleep } from '@reeve/base/timers';
import { newTaskId } from '@reeve/sdk';
import { durableHandler } from '@reeve/sdk-core/handlers';
import { type OutboxRow, outboxRow, type RowOptions, signalRow } from '@reeve/sdk-core/outbox';
import { BACKLOGS } from '@reeve/tasks';
import { actionsOn } from '../action.ts';
import { LIMITS } from '../settings.ts';
import type { Client } from '../workloads/client.ts';
import type { InsertedRow } from './simulated-table.ts';

const story = actionsOn<Client, Promise<unknown>>();

export const OUTBOX_SETTINGS = { [`${BACKLOGS}/${LIMITS.queue}`]: 2 };

export const OUTBOX_HANDLERS = {
  relayed: async ({ ms }: { readonly ms: number }) => {
    await sleep(ms);
    return 'done';
  },
  'relayed-inbox': durableHandler({
    run: async (_: unknown, { waitForSignal }) => {
      for (const name of ['first', 'second']) await waitForSignal(name, { signals: ['message'] });
      return 'done';
    },
  }),
};

type Draft = OutboxRow & Pick<InsertedRow, 'kind' | 'serialKey'> & { readonly isAwaited: boolean };

async function draftTask(options: RowOptions, ms = 3): Promise<Draft> {
  const row = await outboxRow('relayed', { ms }, options);
  const kind = options.unique === undefined ? 'task' : 'joins';
  return { ...row, kind, serialKey: options.keys?.[0], isAwaited: options.retain === undefined && !options.debounce };
}

const toSignalDraft = (row: OutboxRow, target: string): Draft => ({
  ...row,
  kind: 'signal',
  serialKey: target,
  isAwaited: false,
});

/** Each returns rows that belong together. The payload of a signal is a mark that no other signal has. */
const DRAFTS: readonly ((key: number) => Promise<readonly Draft[]>)[] = [
  async () => [await draftTask({ retain: 0 }, 0)],
  async (key) => [await draftTask({ unique: `key-${key}` }, 100)],
  async (key) => [await draftTask({ unique: `brief-${key}`, retain: 0 }, 20)],
  async (key) => [await draftTask({ debounce: { key: `key-${key}`, wait: 50 }, retain: 0 })],
  async () => [await draftTask({ queue: LIMITS.queue }, 200)],
  async (key) => [
    await draftTask({ keys: [`serial:outbox-${key}`], queue: LIMITS.queue }, 20),
    await draftTask({ keys: [`serial:outbox-${key}`] }),
  ],
  async (key) => {
    const row = await outboxRow('relayed-inbox', null, { queue: key === 0 ? LIMITS.queue : 'default' });
    const signals = [await signalRow(row.id, 'message', newTaskId()), await signalRow(row.id, 'message', newTaskId())];
    return [
      { ...row, kind: 'task', serialKey: row.id, isAwaited: true },
      ...signals.map((one) => toSignalDraft(one, row.id)),
    ];
  },
  async (key) => {
    const row = key === 0 ? await signalRow(newTaskId(), 'message', newTaskId()) : { id: newTaskId(), request: '{' };
    return [{ ...row, kind: 'invalid', serialKey: undefined, isAwaited: false }];
  },
];

/** One database transaction. It ends when its rows have left the table, and their results have arrived. */
export const outboxStory = story(
  { kind: [...DRAFTS.keys()], count: [1, 2, 4], key: [0, 1], openMs: [0, 0, 30, 700], rollsBack: [0, 0, 0, 1] },
  async ({ reeve, recorder }, { kind, count, key, openMs, rollsBack }) => {
    const [transaction, drafts]: [object, Draft[]] = [{}, []];
    for (let at = 0; at < count; at += 1) drafts.push(...((await DRAFTS[kind]?.(key)) ?? []));
    const rows = drafts.map((draft) => recorder.outbox.insert({ ...draft, transaction }));
    await sleep(openMs);
    if (rollsBack === 1) return;
    recorder.outbox.commit(rows);
    await Promise.all(drafts.flatMap(({ id, isAwaited }) => (isAwaited ? reeve.task(id).result() : [])));
    while (rows.some(({ isDeleted, state }) => !isDeleted && state !== 'invalid')) await sleep(200);
  },
);
