import { eachLimited } from '@reeve/base';
import { STORED_FORMS, type ValueCodec } from '@reeve/base/values';
import type { Schedule, StoredSchedule } from '@reeve/schedules';
import type { Call, CallOptions } from '@reeve/sdk-core/connection/call';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import type { ScheduleStore } from '@reeve/task-store/schedules';
import type { Layout } from '@reeve/tasks';
import { type AnyScheduleRequest, buildSchedule } from './schedule-request.ts';
import { type Library, requireWritten, retryOnConflict } from './schedule-writes.ts';

/** What a write did to a schedule. */
export type PutResult = 'created' | 'changed' | 'unchanged';

/** The result of `schedules.apply()` for one schedule. */
export interface ApplyReport {
  readonly name: string;
  /** `left`: the source used to contain it, and it was not pruned. */
  readonly result: PutResult | 'deleted' | 'left';
  /** The next run time; empty if the schedule has ended or was deleted. */
  readonly next: readonly number[];
}

/** Options of `schedules.put()`. */
export interface PutOptions extends CallOptions {
  /** The author of a change, or several names of one author. Default: `sdk@HOST`. */
  readonly by?: string | readonly string[] | undefined;
  /** Receives the schedule that the call is about to replace, and throws to keep it. The check and the write are atomic. */
  readonly check?: ((current: Schedule | undefined) => void) | undefined;
}

/** Options of `schedules.apply()`. */
export interface ApplyOptions extends Omit<PutOptions, 'check'> {
  /** Identifies this set of schedules, such as a file name. Default: `apply`. */
  readonly source?: string | undefined;
  /** `refuse`: changes nothing if a different schedule from another source has one of the names. */
  readonly conflicts?: 'refuse' | undefined;
  /** `others`: deletes the schedules from the same source that are not in this set. */
  readonly prune?: 'others' | undefined;
  /** `dry`: reports the changes without making them. */
  readonly mode?: 'dry' | undefined;
}

const SOURCE_DEFAULT = 'apply';
/** Concurrent writes share disk flushes. */
const WRITES_IN_FLIGHT = 100;

export interface WriteContext {
  /** Recorded with each definition that changes. */
  readonly by?: readonly string[];
  readonly store: ScheduleStore;
  readonly library: Library;
  readonly layout: Layout;
  readonly call: Call;
}

/** Validates schedules without a server. Rejects with `invalid_schedule`, listing every invalid one. */
export async function checkSchedules(requests: Readonly<Record<string, AnyScheduleRequest>>): Promise<void> {
  await buildSchedules(requests, STORED_FORMS);
}

/** @throws ReeveError `invalid_schedule`, listing every invalid schedule */
export async function buildSchedules(
  requests: Readonly<Record<string, AnyScheduleRequest>>,
  codec: ValueCodec,
): Promise<readonly Schedule[]> {
  const names = Object.keys(requests);
  const found = await Promise.allSettled(
    Object.entries(requests).map(async ([name, request]) => buildSchedule(name, request, codec)),
  );
  const wrong = found.flatMap((one, at) => (one.status === 'rejected' ? [{ name: names[at], error: one.reason }] : []));
  const [first] = wrong;
  if (first === undefined) return found.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
  if (!(first.error instanceof ReeveError)) throw first.error;
  const { advice } = first.error.facts;
  const facts = { code: 'invalid_schedule', ...(wrong.length === 1 && advice !== undefined && { advice }) } as const;
  throw new ReeveError(facts, wrong.map(({ name, error }) => `${name}: ${error.message}`).join('\n'));
}

/** Replaces the version that was read, unless nothing changed. @throws WriteConflict */
export async function putSchedule(
  { store, library, layout, by }: WriteContext,
  schedule: Schedule,
  { before, mode }: { readonly before: StoredSchedule | undefined; readonly mode?: 'dry' | undefined },
): Promise<PutResult> {
  // The pause, the source and the author are not part of a definition, so they are kept.
  const { paused, afterPause, source } = before?.schedule ?? {};
  const kept = { ...(paused && { paused }), ...(afterPause && { afterPause }), ...(source && { source }) };
  const wanted = { ...kept, ...(before?.schedule.by && { by: before.schedule.by }), ...schedule };
  const isSame = (known: Schedule) => library.encodeSchedule(wanted).equals(library.encodeSchedule(known));
  if (before !== undefined && isSame(before.schedule)) return 'unchanged';
  const isMoved =
    before !== undefined && isSame({ ...before.schedule, ...(wanted.source && { source: wanted.source }) });
  if (mode !== 'dry') await requireWritten(store.write(isMoved || !by ? wanted : { ...wanted, by }, before), layout);
  if (before === undefined) return 'created';
  return isMoved ? 'unchanged' : 'changed';
}

/** Writes schedules, and prunes or reports the others from the same source. */
export async function applyAll(
  context: WriteContext,
  wanted: readonly Schedule[],
  { source = SOURCE_DEFAULT, conflicts, prune, mode }: ApplyOptions,
): Promise<readonly ApplyReport[]> {
  const { store, library, layout } = context;
  const now = Date.now();
  const found = await store.read(wanted.map(({ name }) => name));
  if (conflicts !== undefined) await refuseConflicts(context, { wanted, found, source });
  const others = await listOthers(store, { source, named: new Set(wanted.map(({ name }) => name)) });
  const isKnown = found.some((stored) => stored?.schedule.source === source);
  if (prune !== undefined && others.length > 0 && !isKnown) throw refusePruningAll(source, others.length);
  const reports: ApplyReport[] = new Array(wanted.length);
  await eachLimited(wanted.entries(), WRITES_IN_FLIGHT, async ([at, schedule]) => {
    const before = found[at];
    // An identical schedule from another source stays with that source.
    const isForeign = conflicts !== undefined && before !== undefined && before.schedule.source !== source;
    const put = async (tries: number) => {
      const [current] = tries === 1 ? [before] : await store.read([schedule.name]);
      return putSchedule(context, { ...schedule, source }, { before: current, mode });
    };
    const result = isForeign ? 'unchanged' : await retryOnConflict(context.call, put);
    const next = library.compileRule(schedule)(now);
    reports[at] = { name: schedule.name, result, next: next === undefined ? [] : [next] };
  });
  for (const stored of others) {
    if (prune !== undefined && mode !== 'dry') await requireWritten(store.remove(stored), layout);
    reports.push({ name: stored.schedule.name, result: prune === undefined ? 'left' : 'deleted', next: [] });
  }
  return reports;
}

interface ConflictCheck {
  readonly wanted: readonly Schedule[];
  readonly found: readonly (StoredSchedule | undefined)[];
  readonly source: string;
}

/** Generated names such as `backup` may collide with unrelated schedules. */
async function refuseConflicts(context: WriteContext, { wanted, found, source }: ConflictCheck): Promise<void> {
  const names: string[] = [];
  for (const [at, schedule] of wanted.entries()) {
    const before = found[at];
    if (before === undefined || before.schedule.source === source) continue;
    if ((await putSchedule(context, schedule, { before, mode: 'dry' })) === 'changed') names.push(schedule.name);
  }
  if (names.length === 0) return;
  const message = `These names belong to schedules from a source other than ${JSON.stringify(source)}: ${names.join(', ')}.`;
  const advice = 'Use --prefix to choose other names, or --source to name their source.';
  throw new ReeveError({ code: 'refused', advice }, message);
}

/** Lists the stored schedules of a source that are not in `named`. */
async function listOthers(
  store: ScheduleStore,
  { source, named }: { readonly source: string; readonly named: ReadonlySet<string> },
): Promise<readonly StoredSchedule[]> {
  const others = await store.read((await store.names()).filter((name) => !named.has(name)));
  return others.filter((stored) => stored !== undefined).filter(({ schedule }) => schedule.source === source);
}

/** Two files with the same name would prune each other's schedules, and an empty file would prune all. */
function refusePruningAll(source: string, count: number): ReeveError {
  const message = `Refusing to prune all ${count} schedules from ${JSON.stringify(source)}: none of them is in the new set.`;
  const advice =
    'If this is a different file with the same name, give it its own --source. Otherwise delete the schedules by name.';
  return new ReeveError({ code: 'refused', advice }, message);
}
