import { notFound, quote, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withFleets } from '@reeve/command/fleet-access';
import { localIdentity } from '@reeve/command/input/local-identity';
import {
  type FleetSpec,
  findRevision,
  findRollbackTarget,
  isSwitchedOff,
  latestRevision,
  withScale,
} from '@reeve/fleets';
import type { Fleet } from '@reeve/operations/fleets/fleets';
import { followRollout } from '../../fleets/follow-rollout.ts';
import { changeEach } from '../change-each.ts';
import { describeStranded, fleetNotFound } from './fleet-messages.ts';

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
    throw notFound(
      to === undefined
        ? `Fleet ${given.name} has no earlier revision to roll back to, apart from any that failed`
        : `Revision ${to} not found`,
      `Available revisions: ${kept}. Choose one with --to.`,
    );
  });
}

/** `reeve fleet delete`. */
export function deleteFleets(context: Context, names: readonly string[]): Promise<ExitCode> {
  return withFleets(context, (store) =>
    changeEach(context, names, {
      about: (name) => ({ name }),
      change: async (name) => {
        const stranded = await store.findStranded(name);
        if (!(await store.delete(name))) throw fleetNotFound(name);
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
  change: (fleet: Fleet) => { readonly spec: FleetSpec; readonly text: string; readonly isRollback?: true },
): Promise<ExitCode> {
  const { author = localIdentity(), comment } = raw;
  return withFleets(context, async (store) => {
    let result = { text: '', isOff: false };
    const revision = await store.revise(name, (fleet) => {
      if (fleet === undefined) throw fleetNotFound(name);
      const { text, ...next } = change(fleet);
      result = { text, isOff: isSwitchedOff(next.spec) };
      return { ...next, author, ...(comment !== undefined && { comment }) };
    });
    const stranded = result.isOff ? await store.findStranded(name) : [];
    await context.output.show(
      { name, revision, ...(stranded.length > 0 && { stranded }) },
      () => `${name}  ${result.text}${describeStranded(name, stranded)}`,
    );
    return raw.wait === true ? followRollout(context, store, [name]) : EXIT_CODES.ok;
  });
}
