import { codeOf, unreachable } from '@reeve/base';
import { connect, monotonicClock } from '@reeve/client';
import {
  checkLinearizable,
  describeWindow,
  type Ensemble,
  eventually,
  HistoryRecorder,
  type Operation,
  type RegisterAction,
  type RegisterAnswer,
  type SequentialModel,
  seededRandom,
  sequenceCounter,
  sessionOrderFaults,
  type TakeNumber,
  TEST_SEED,
  versionedRegister,
} from '@reeve/testkit';
import { injectEnsembleFaults } from './ensemble-chaos.ts';
import { HistoryClient, keys, NUMBERS, ROOT } from './history-client.ts';

const CLIENTS = 6;
const DURATION_MS = Number(process.env.HISTORY_SECONDS ?? 20) * 1_000;
/** Longer than the 2.5 s peer timeout, and shorter than the longest faults. */
const SESSION_TIMEOUT_MS = 4_000;
const FAULT_MS_MAX = 5_000;
/** The deadline for a whole run. */
export const HISTORY_DEADLINE_MS = DURATION_MS + 180_000;

/** The clients' operations, ordered by call time. */
export type RegisterHistory = readonly Operation<RegisterAction, RegisterAnswer>[];

/** The operations and faults of one run. */
export interface RecordedHistory {
  readonly registers: RegisterHistory;
  readonly numbers: readonly Operation<TakeNumber, number>[];
  readonly deeds: readonly string[];
}

/** Runs clients against an ensemble under faults. At the end each client reads every znode again. */
export async function recordHistory(ensemble: Ensemble): Promise<RecordedHistory> {
  const registers = new HistoryRecorder<RegisterAction, RegisterAnswer>(monotonicClock, ({ op }) => op !== 'read');
  const counters = new HistoryRecorder<TakeNumber, number>(monotonicClock, () => true);
  await prepare(ensemble);
  const clients = Array.from({ length: CLIENTS }, (_, n) => {
    const name = `client-${n + 1}`;
    const random = seededRandom(TEST_SEED + 1 + n);
    const pens = { registers: registers.client(name), counters: counters.client(name) };
    const facts = { name, random, servers: ensemble.connect, sessionTimeoutMs: SESSION_TIMEOUT_MS };
    return new HistoryClient({ ...facts, ...pens });
  });
  let stopped = false;
  const running = Promise.all(clients.map((client) => client.run(() => stopped)));
  const random = seededRandom(TEST_SEED);
  const deeds = await injectEnsembleFaults({ ensemble, random, durationMs: DURATION_MS, faultMsMax: FAULT_MS_MAX });
  stopped = true;
  await running;
  await Promise.all(clients.map(readEverything));
  await Promise.all(clients.map((client) => client.close()));
  return { registers: registers.history, numbers: counters.history, deeds };
}

async function prepare(ensemble: Ensemble): Promise<void> {
  const client = await connect({ servers: ensemble.connect });
  for (const path of [ROOT, NUMBERS]) {
    const isThere = () => client.create(path, null).catch((error) => codeOf(error) === 'node_exists');
    await eventually(isThere, { what: `${path} is there`, deadlineMs: 30_000 });
  }
  await client.close();
}

async function readEverything(client: HistoryClient): Promise<void> {
  for (const key of keys) {
    const read = async () => (await client.use(key, { op: 'read', freshness: 'latest' })).kind === 'answered';
    await eventually(read, { what: `${key} can be read when all is well again`, deadlineMs: 30_000 });
  }
}

/** Returns one message per consistency violation. */
export function historyFaults({ registers, numbers }: RecordedHistory): readonly string[] {
  const latest = registers.filter(({ action }) => action.op !== 'read' || action.freshness === 'latest');
  return [
    ...orderFaults(latest, versionedRegister),
    ...orderFaults(numbers, sequenceCounter),
    ...sessionOrderFaults(registers),
  ];
}

function orderFaults<State, Action, Answer>(
  history: readonly Operation<Action, Answer>[],
  model: SequentialModel<State, Action, Answer>,
): readonly string[] {
  const verdict = checkLinearizable(history, model);
  switch (verdict.kind) {
    case 'linearizable':
      return [];
    case 'violated':
      return [describeWindow(verdict.window, model)];
    case 'undecided':
      return [`${verdict.at.key}: too much happened at once to decide`];
    default:
      return unreachable(verdict);
  }
}

/** Summarises the operation counts and the faults. */
export function summary({ registers, numbers, deeds }: RecordedHistory): string {
  const count = (matches: (operation: RegisterHistory[number]) => boolean) => registers.filter(matches).length;
  const unknown = count(({ answer }) => answer === undefined);
  const local = count(({ action }) => action.op === 'read' && action.freshness === 'local');
  const sessions = new Set(registers.map(({ client }) => client)).size;
  const counts = `${registers.length} operations (${local} local reads), ${unknown} of unknown outcome`;
  return [`seed ${TEST_SEED}: ${counts}, ${numbers.length} numbers, ${sessions} sessions`, ...deeds].join('\n  ');
}
