import { CliError, quote, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { requireFleet, resolveAuthor, retryOnConflict, withFleets } from '@reeve/command/fleet-access';
import {
  type FleetSpec,
  findRevision,
  findRollbackTarget,
  isSwitchedOff,
  latestRevision,
  withRevision,
  withScale,
} from '@reeve/fleets';
import type { StoredFleet } from '@reeve/task-store/fleets';
import { followRollout } from '../../fleets/follow-rollout.ts';
import { describeStranded, findStranded } from '../../fleets/stranded-tasks.ts';
import { changeEach } from '../change-each.ts';

/** Parsed options of commands that create a revision. */
export interface RawRollback {
  /** Whether to wait for the rollout. Only `rollback` has this option. */
  readonly wait?: boolean;
  readonly to?: number;
  readonly comment?: string;
  readonly author?: string;
}

interface RevisionRequest {
  readonly name: string;
  readonly raw: RawRollback;
}

/** `reeve fleet scale`. */
export async function scaleFleet(
  context: Context,
  { number, ...given }: RevisionRequest & { readonly number: string },
): Promise<ExitCode> {
  const [, min, max] = /^(\d{1,5})(?:\.\.(\d{1,5}))?$/.exec(number) ?? [];
  if (min === undefined)
    throw usageError(`Invalid worker count ${quote(number)}`, 'Use a number such as 10, or a range such as 2..20.');
  const [least, most] = [Number(min), Number(max ?? min)];
  if (least > most) throw usageError(`Invalid range ${number}: the minimum exceeds the maximum`);
  return revise(context, given, ({ record }) => {
    const { spec } = latestRevision(record);
    const where = spec.per === 'host' ? ' per host' : '';
    if (max === undefined) return { spec: withScale(spec, least), text: `scaled to ${least}${where}` };
    return { spec: withScale(spec, { min: least, max: most }), text: `autoscaling ${number} by backlog` };
  });
}

/** `reeve fleet rollback`. */
export function rollbackFleet(context: Context, given: RevisionRequest): Promise<ExitCode> {
  return revise(context, given, ({ record, state }) => {
    const { to } = given.raw;
    const found = to === undefined ? findRollbackTarget(record, state) : findRevision(record, to);
    if (found !== undefined)
      return { spec: found.spec, isRollback: true, text: `rolling back to revision ${found.revision}` };
    const kept = record.revisions.map(({ revision }) => revision).join(', ');
    const facts = {
      code: 'not_found',
      exitCode: EXIT_CODES.notFound,
      advice: `Available revisions: ${kept}. Choose one with --to.`,
    } as const;
    throw new CliError(
      facts,
      to === undefined
        ? `Fleet ${given.name} has no earlier revision to roll back to, apart from any that failed`
        : `Revision ${to} not found`,
    );
  });
}

/** `reeve fleet delete`. */
export function deleteFleets(context: Context, names: readonly string[]): Promise<ExitCode> {
  return withFleets(context, (store) =>
    changeEach(context, names, {
      about: (name) => ({ name }),
      change: async (name) => {
        const stranded = await findStranded(store, name);
        await retryOnConflict(async () => store.remove(await requireFleet(store, name)));
        return {
          value: { name, result: 'deleted', ...(stranded.length > 0 && { stranded }) },
          text: `${name}  deleted; its workers exit after finishing their tasks${describeStranded(name, stranded)}`,
        };
      },
    }),
  );
}

async function revise(
  context: Context,
  { name, raw }: RevisionRequest,
  change: (fleet: StoredFleet) => { readonly spec: FleetSpec; readonly text: string; readonly isRollback?: true },
): Promise<ExitCode> {
  const { comment } = raw;
  return withFleets(context, async (store) => {
    let result = { revision: 0, text: '', isOff: false };
    await retryOnConflict(async () => {
      const fleet = await requireFleet(store, name);
      const { spec, text, isRollback } = change(fleet);
      const next = { spec, at: Date.now(), author: resolveAuthor(raw), ...(comment !== undefined && { comment }) };
      const record = withRevision(fleet.record, { ...next, ...(isRollback && { isRollback }) }, fleet.state);
      result = { revision: latestRevision(record).revision, text, isOff: isSwitchedOff(spec) };
      return store.write(name, record, fleet);
    });
    const stranded = result.isOff ? await findStranded(store, name) : [];
    await context.output.show(
      { name, revision: result.revision, ...(stranded.length > 0 && { stranded }) },
      () => `${name}  ${result.text}${describeStranded(name, stranded)}`,
    );
    return raw.wait === true ? followRollout(context, store, [name]) : EXIT_CODES.ok;
  });
}
