import { type FleetSpec, latestOf, revisionOf, type StoredFleet, withRevision, workerKind } from '@reeve/fleets';
import { CliError, usageError } from '../../cli-error.ts';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { authorOf, fleetNamed, untilWritten, withFleets } from '../../fleets/fleet-access.ts';
import { changeEach } from '../change-each.ts';

/** The options of commands that make a revision, as commander gives them. */
export interface RawRollback {
  readonly to?: number;
  readonly comment?: string;
  readonly author?: string;
}

interface Revising {
  readonly name: string;
  readonly raw: RawRollback;
}

/** `reeve fleet scale`. */
export async function scaleFleet(
  context: Context,
  { number, ...given }: Revising & { readonly number: string },
): Promise<ExitCode> {
  const [, min, max] = /^(\d{1,5})(?:\.\.(\d{1,5}))?$/.exec(number) ?? [];
  if (min === undefined) throw usageError(`"${number}" is no number of workers`, 'Say it like 10, or like 2..20.');
  const [least, most] = [Number(min), Number(max ?? min)];
  if (least > most) throw usageError(`${number} begins above its end`);
  return revise(context, given, ({ record }) => {
    const { scale, ...spec } = latestOf(record).spec;
    const where = spec.per === 'host' ? ' on each host' : '';
    if (max === undefined) return { spec: { ...spec, count: least }, text: `has ${least}${where} from now on` };
    const clearWithinMs = scale?.clearWithinMs ?? 60_000;
    return {
      spec: { ...spec, per: 'fleet', scale: { min: least, max: most, clearWithinMs } },
      text: `has ${number}, by its backlog`,
    };
  });
}

/** `reeve fleet rollback`. */
export function rollbackFleet(context: Context, given: Revising): Promise<ExitCode> {
  return revise(context, given, ({ record }) => {
    const latest = latestOf(record);
    const { to } = given.raw;
    const isOther = ({ spec }: { readonly spec: FleetSpec }) => workerKind(spec) !== workerKind(latest.spec);
    const found = to === undefined ? record.revisions.findLast(isOther) : revisionOf(record, to);
    if (found !== undefined) return { spec: found.spec, text: `goes back to revision ${found.revision}` };
    const kept = record.revisions.map(({ revision }) => revision).join(', ');
    const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice: `There are ${kept}.` } as const;
    throw new CliError(facts, to === undefined ? `${given.name} never was different` : `revision ${to} is not kept`);
  });
}

/** `reeve fleet delete`. */
export function deleteFleets(context: Context, names: readonly string[]): Promise<ExitCode> {
  return withFleets(context, (store) =>
    changeEach(context, names, {
      about: (name) => ({ name }),
      change: async (name) => {
        await untilWritten(async () => store.remove(await fleetNamed(store, name)));
        return { value: { name, result: 'deleted' }, text: `${name}  deleted; its workers end when their tasks have` };
      },
    }),
  );
}

async function revise(
  context: Context,
  { name, raw }: Revising,
  change: (fleet: StoredFleet) => { readonly spec: FleetSpec; readonly text: string },
): Promise<ExitCode> {
  const { comment } = raw;
  return withFleets(context, async (store) => {
    let said = { revision: 0, text: '' };
    await untilWritten(async () => {
      const fleet = await fleetNamed(store, name);
      const { spec, text } = change(fleet);
      const next = { spec, at: Date.now(), author: authorOf(raw), ...(comment !== undefined && { comment }) };
      const record = withRevision(fleet.record, next, fleet.state.good);
      said = { revision: latestOf(record).revision, text };
      return store.write(name, record, fleet);
    });
    await context.output.show({ name, revision: said.revision }, () => `${name}  ${said.text}`);
    return EXIT_CODES.ok;
  });
}
