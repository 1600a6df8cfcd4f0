import { eachLimited } from '@reeve/base';
import type { Schedule, ScheduleStore, StoredSchedule } from '@reeve/schedules';
import type { Layout } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import { ReeveError } from '../reeve-error.ts';
import { type ScheduleRequest, scheduleOf } from './schedule-request.ts';
import { ChangedMeanwhile, TRIES_MAX, write } from './schedule-writes.ts';

/** Whether a schedule was new, other than before, or the same. */
export type PutResult = 'created' | 'changed' | 'unchanged';

/** What `apply` has done, or would do. */
export interface ApplyReport {
  readonly name: string;
  /** `left`: it was applied from the same source before, is not among them any more, and stays. */
  readonly result: PutResult | 'deleted' | 'left';
  /** When it is due next; empty when it is over or deleted. */
  readonly next: readonly number[];
}

/** How many schedules are applied. */
export interface ApplyOptions extends CallOptions {
  /** Where they come from, such as the name of a file; `apply` unless given. */
  readonly source?: string | undefined;
  /** `refuse`: changes nothing where a name is that of another schedule, which came from elsewhere. */
  readonly conflicts?: 'refuse' | undefined;
  /** `others`: deletes what was applied from the same source before, and is not among them. */
  readonly prune?: 'others' | undefined;
  /** `dry`: only says what would change. */
  readonly mode?: 'dry' | undefined;
}

const SOURCE_DEFAULT = 'apply';
/** Schedules that are written at the same time: they share writes to the disk. */
const WRITES_IN_FLIGHT = 100;

type Library = typeof import('@reeve/schedules');

/** What writes schedules. */
export interface Writing {
  readonly store: ScheduleStore;
  readonly library: Library;
  readonly layout: Layout;
}

/** Checks schedules without a server, as `apply` does. Rejects with `invalid_schedule`, which names each wrong one. */
export async function checkSchedules(requests: Readonly<Record<string, ScheduleRequest>>): Promise<void> {
  await schedulesOf(requests);
}

/** Reads many schedules. Throws `invalid_schedule` that names each wrong one. */
export async function schedulesOf(requests: Readonly<Record<string, ScheduleRequest>>): Promise<readonly Schedule[]> {
  const found = await Promise.allSettled(
    Object.entries(requests).map(async ([name, request]) => scheduleOf(name, request)),
  );
  const names = Object.keys(requests);
  const wrong = found.flatMap((one, at) => (one.status === 'rejected' ? [{ name: names[at], error: one.reason }] : []));
  const [first] = wrong;
  if (first === undefined) return found.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  if (!(first.error instanceof ReeveError)) throw first.error;
  const { advice } = first.error.facts;
  const facts = { code: 'invalid_schedule', ...(wrong.length === 1 && advice !== undefined && { advice }) } as const;
  throw new ReeveError(facts, wrong.map(({ name, error }) => `${name}: ${error.message}`).join('\n'));
}

/** Writes a schedule over the one that was read, unless it is the same. Throws `ChangedMeanwhile`. */
export async function putOver(
  { store, library, layout }: Writing,
  schedule: Schedule,
  { before, mode }: { readonly before: StoredSchedule | undefined; readonly mode?: 'dry' | undefined },
): Promise<PutResult> {
  // What no definition says stays as it is: a pause, and where it was applied from.
  const { paused, afterPause, source } = before?.schedule ?? {};
  const kept = { ...(paused && { paused }), ...(afterPause && { afterPause }), ...(source && { source }) };
  const wanted = { ...kept, ...schedule };
  const isSame = (known: Schedule) => library.encodeSchedule(wanted).equals(library.encodeSchedule(known));
  if (before !== undefined && isSame(before.schedule)) return 'unchanged';
  if (mode !== 'dry') await write(store.write(wanted, before), layout);
  if (before === undefined) return 'created';
  return isSame({ ...before.schedule, ...(wanted.source && { source: wanted.source }) }) ? 'unchanged' : 'changed';
}

/** Puts schedules, and deletes those that were applied from the same source before and are not among them. */
export async function applyAll(
  writing: Writing,
  wanted: readonly Schedule[],
  { source = SOURCE_DEFAULT, conflicts, prune, mode }: ApplyOptions,
): Promise<readonly ApplyReport[]> {
  const { store, library, layout } = writing;
  const now = Date.now();
  const found = await store.read(wanted.map(({ name }) => name));
  if (conflicts !== undefined) await refuseConflicts(writing, { wanted, found, source });
  const others = await othersOf(store, { source, named: new Set(wanted.map(({ name }) => name)) });
  const isKnown = found.some((stored) => stored?.schedule.source === source);
  if (prune !== undefined && others.length > 0 && !isKnown) throw strange(source, others.length);
  const reports: ApplyReport[] = new Array(wanted.length);
  await eachLimited(wanted.entries(), WRITES_IN_FLIGHT, async ([at, schedule]) => {
    const before = found[at];
    // The same from elsewhere stays as it is, and goes on belonging there.
    const isAlien = conflicts !== undefined && before !== undefined && before.schedule.source !== source;
    const result = isAlien ? 'unchanged' : await putAgain(writing, { ...schedule, source }, { before, mode });
    const next = library.compileRule(schedule)(now);
    reports[at] = { name: schedule.name, result, next: next === undefined ? [] : [next] };
  });
  for (const stored of others) {
    if (prune !== undefined && mode !== 'dry') await write(store.remove(stored), layout);
    reports.push({ name: stored.schedule.name, result: prune === undefined ? 'left' : 'deleted', next: [] });
  }
  return reports;
}

interface Meeting {
  readonly wanted: readonly Schedule[];
  readonly found: readonly (StoredSchedule | undefined)[];
  readonly source: string;
}

/** Names that were found by themselves, such as `backup`, may be those of somebody else. */
async function refuseConflicts(writing: Writing, { wanted, found, source }: Meeting): Promise<void> {
  const names: string[] = [];
  for (const [at, schedule] of wanted.entries()) {
    const before = found[at];
    if (before === undefined || before.schedule.source === source) continue;
    if ((await putOver(writing, schedule, { before, mode: 'dry' })) === 'changed') names.push(schedule.name);
  }
  if (names.length === 0) return;
  const message = `there are other schedules with these names, which did not come from ${JSON.stringify(source)}: ${names.join(', ')}`;
  const advice = 'Have the new names begin with something else (--prefix), or say where they came from (--source).';
  throw new ReeveError({ code: 'refused', advice }, message);
}

/** What was applied from a source before, without those that are named now. */
async function othersOf(
  store: ScheduleStore,
  { source, named }: { readonly source: string; readonly named: ReadonlySet<string> },
): Promise<readonly StoredSchedule[]> {
  const others = await store.read((await store.names()).filter((name) => !named.has(name)));
  return others.filter((stored) => stored !== undefined).filter(({ schedule }) => schedule.source === source);
}

/** Two files of one name would take each other's schedules away; an empty one all of them. */
function strange(source: string, count: number): ReeveError {
  const message = `${count} schedules came from ${JSON.stringify(source)} before, and none of them is named now`;
  const advice = 'Is it another file of this name? Give it a source of its own. Otherwise delete them by name.';
  return new ReeveError({ code: 'refused', advice }, message);
}

/** Writes a schedule; reads it again where others have written in between. */
async function putAgain(
  writing: Writing,
  schedule: Schedule,
  { before, mode }: Parameters<typeof putOver>[2],
): Promise<PutResult> {
  let known = before;
  for (let tries = 1; ; tries += 1) {
    try {
      return await putOver(writing, schedule, { before: known, mode });
    } catch (error) {
      if (!(error instanceof ChangedMeanwhile) || tries >= TRIES_MAX) throw error;
      [known] = await writing.store.read([schedule.name]);
    }
  }
}
