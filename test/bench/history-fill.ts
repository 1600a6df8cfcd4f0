import { randomBytes } from 'node:crypto';
import { type DatabaseOptions, HistoryWriter, openDatabase } from '@reeve/history';
import { newTaskId, SPEC_DEFAULTS, type TaskId } from '@reeve/tasks';

const HOUR_MS = 3_600_000;
/** 5,000,000 runs cover 21 days. */
const RUNS_PER_HOUR = 10_000;
const HOURS_MAX = 24 * 29;
const RUNS_PER_BATCH = 1_000;
/** A customer has one run a day. */
const CUSTOMER_GROUPS = 24;

type Driver = Awaited<ReturnType<typeof openDatabase>>['driver'];
type Sql = Pick<Driver, 'query'>;

/** The stored runs belong to this namespace, and the runs that are archived later join them. */
const NAMESPACE = 'default';

/** Returns the value of the tag `customer` of the first hour's `n`th run. */
export function toCustomer(n: number): string {
  return `${n}-0`;
}

/**
 * Stores runs up to `rows`, and continues in a database that has some. The archiver's writer stores the first hour. The
 * other hours are SQL copies of all its rows, with shifted times and ids, which is several times faster.
 *
 * @returns the ids of `samples` runs from all hours
 */
export async function fillHistory(
  options: DatabaseOptions,
  { rows, samples }: { readonly rows: number; readonly samples: number },
): Promise<readonly TaskId[]> {
  const { driver } = await openDatabase(options);
  try {
    const hours = Math.min(Math.ceil(rows / RUNS_PER_HOUR), HOURS_MAX);
    const readHours = () =>
      driver.query<{ at: number }>(
        `SELECT starts_at AS at FROM reeve_aggregates WHERE namespace = '${NAMESPACE}' AND span_ms = ${HOUR_MS}
          AND handler = 'handler-0' AND queue = 'queue-0' ORDER BY starts_at`,
      );
    if ((await readHours()).length === 0) await writeHour(driver, (Math.floor(Date.now() / HOUR_MS) - hours) * HOUR_MS);
    const stored = await readHours();
    const from = stored[0]?.at ?? 0;
    if (driver.kind === 'sqlite') await driver.query('PRAGMA cache_size = -1000000');
    for (let hour = stored.length; hour < hours; hour += 1) {
      await driver.transaction((sql) => copyHour(sql, { kind: driver.kind, from, hour }));
    }
    const taskIds: TaskId[] = [];
    for (let n = 0; n < samples; n += 1) {
      const [row] = await driver.query<{ task_id: TaskId }>(
        'SELECT task_id FROM reeve_runs WHERE task_id > ? ORDER BY task_id LIMIT 1',
        [toIdPrefix(from + Math.floor((n / samples) * hours * HOUR_MS))],
      );
      if (row !== undefined) taskIds.push(row.task_id);
    }
    return taskIds;
  } finally {
    await driver.close();
  }
}

/** Each run has a 200-byte payload and three tags. One in 50 fails, and `plan=free` never has `region=us`. */
async function writeHour(driver: Driver, from: number): Promise<void> {
  const writer = new HistoryWriter(driver);
  await writer.claim();
  for (let first = 0; first < RUNS_PER_HOUR; first += RUNS_PER_BATCH) {
    const runs = Array.from({ length: RUNS_PER_BATCH }, (_, at) => {
      const n = first + at;
      const submittedAt = from + n * (HOUR_MS / RUNS_PER_HOUR);
      const work = { kind: 'handler', handler: `handler-${n % 5}`, payload: { text: 'x'.repeat(180) } } as const;
      const tags = { customer: toCustomer(n), plan: n % 7 === 6 ? 'pro' : 'free', region: n % 7 === 6 ? 'us' : 'eu' };
      const failure = n % 50 === 49 && ({ outcome: 'failed', error: { code: 'timed_out', message: 'slow' } } as const);
      const times = { startedAt: submittedAt + 2, finishedAt: submittedAt + 7 };
      return {
        taskId: newTaskId(submittedAt, randomBytes(10)),
        run: 0,
        spec: { work, ...SPEC_DEFAULTS, queue: `queue-${n % 2}`, submittedAt, tags },
        status: { outcome: 'succeeded', attempts: 1, ...times, ...failure } as const,
      };
    });
    await writer.insert(NAMESPACE, runs);
  }
}

function toIdPrefix(time: number): string {
  return newTaskId(time, new Uint8Array(10)).slice(0, 13);
}

interface Copy {
  readonly kind: Driver['kind'];
  /** The start of the first hour. */
  readonly from: number;
  readonly hour: number;
}

async function copyHour(sql: Sql, { kind, from, hour }: Copy): Promise<void> {
  const [shiftMs, group] = [hour * HOUR_MS, hour % CUSTOMER_GROUPS];
  const later = (column: string) => `${column} + ${shiftMs}`;
  const hex = (number: string, digits: number) =>
    kind === 'sqlite' ? `printf('%0${digits}x', ${number})` : `lpad(to_hex(${number}), ${digits}, '0')`;
  const time = `(${later('submitted_at')})`;
  const taskId = `${hex(`${time} / 65536`, 8)} || '-' || ${hex(`${time} % 65536`, 4)} || substr(task_id, 14)`;
  const shiftIn = (json: string, column: string) => `replace(${json}, '' || ${column}, '' || (${later(column)}))`;
  const inHour = (start: number) =>
    `namespace = '${NAMESPACE}' AND task_id > '${toIdPrefix(start)}' AND task_id < '${toIdPrefix(start + HOUR_MS)}'`;
  const copy = async (table: string, changes: Readonly<Record<string, string>>, source: string) => {
    const [row = {}] = await sql.query<object>(`SELECT * FROM ${table} LIMIT 1`);
    const columns = Object.keys(row);
    await sql.query(
      `INSERT INTO ${table} (${columns}) SELECT ${columns.map((name) => changes[name] ?? name)} ${source}`,
    );
  };
  const times = Object.fromEntries(['submitted_at', 'started_at', 'finished_at'].map((name) => [name, later(name)]));
  const spec = `replace(${shiftIn('spec', 'submitted_at')}, '-0","plan"', '-${group}","plan"')`;
  const status = shiftIn(shiftIn('status', 'started_at'), 'finished_at');
  await copy('reeve_runs', { ...times, task_id: taskId, spec, status }, `FROM reeve_runs WHERE ${inHour(from)}`);
  await copy(
    'reeve_tags',
    { task_id: taskId, value: `replace(value, '-0', '-${group}')` },
    `FROM (SELECT t.*, (SELECT submitted_at FROM reeve_runs r WHERE r.task_id = t.task_id) AS submitted_at
      FROM reeve_tags t WHERE ${inHour(from)} LIMIT ${3 * RUNS_PER_HOUR}) AS tags`,
  );
  await copy(
    'reeve_aggregates',
    { starts_at: later('starts_at') },
    `FROM reeve_aggregates WHERE namespace = '${NAMESPACE}' AND span_ms IN (60000, ${HOUR_MS}) AND starts_at < ${from + HOUR_MS}`,
  );
  for (const event of ['submitted', 'finished']) {
    await sql.query(`INSERT INTO reeve_id_ranges SELECT namespace, '${event}', ${event}_at / 60000 * 60000, min(task_id),
      max(task_id), max(finished_at) FROM reeve_runs WHERE ${inHour(from + shiftMs)} GROUP BY 1, 3`);
  }
  await sql.query(`UPDATE reeve_namespaces SET runs = runs + ${RUNS_PER_HOUR},
    bytes = bytes + (SELECT sum(bytes) FROM reeve_runs WHERE ${inHour(from)}) WHERE namespace = '${NAMESPACE}'`);
}
