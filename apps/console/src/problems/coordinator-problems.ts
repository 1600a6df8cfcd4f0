import { hasStoppedOverData } from '../ensemble/ensemble-view.ts';
import type { Finding, ProblemSources } from './problem.ts';

/** Grace period for a coordinator restart. */
const MISSING_MS = 10_000;

/** Reports the coordinators that are full or have different data, then those that are missing or unhealthy. */
export function findCoordinatorProblems({ ensemble, now }: Pick<ProblemSources, 'ensemble' | 'now'>): Finding[] {
  if (ensemble === undefined) return [];
  const { status, members, participants, since } = ensemble;
  const shared = { severity: 'error', page: '/machines', ...(since !== undefined && { since }) } as const;
  const troubled = members.filter(({ problem }) => problem !== '');
  const { failing = [], missing = [] } = Object.groupBy(troubled, (one) =>
    one.pressure?.level === 'critical' || hasStoppedOverData(one) || one.mismatch !== undefined ? 'failing' : 'missing',
  );
  const describe = ({ address, problem }: (typeof members)[number]) => ({
    subject: address,
    message: `Coordinator ${address} ${problem}`,
  });
  const found = failing.map((one) => ({ code: 'coordinator_failing', ...shared, ...describe(one) }));
  // If no member serves, they may just not answer four-letter words, so their health is unknown.
  if (status !== 'degraded' || (since !== undefined && now - since < MISSING_MS)) return found;
  // The leader also knows the members that --connect does not list.
  const { all = 0, working = 0 } = participants ?? {};
  const message = working < all ? `Only ${working} of ${all} coordinators are online` : 'A coordinator is lagging';
  const advice = 'The cluster stops if it loses a majority of its coordinators.';
  const described = troubled.length === 0 ? [{ message }] : missing.map(describe);
  return [...found, ...described.map((one) => ({ code: 'coordinator_missing', ...shared, ...one, advice }))];
}

/** Describes an outage, with what each coordinator says about it. */
export function describeOutage(since: number, ensemble: ProblemSources['ensemble']): Finding {
  const troubled = ensemble?.members.flatMap(({ address, problem }) => (problem ? `${address} ${problem}` : [])) ?? [];
  const advice = troubled.length === 0 ? 'Run "reeve coordinator status" for details.' : `${troubled.join(', ')}.`;
  const message = 'No coordinator is reachable. The data shown may be out of date';
  return { code: 'no_coordinator', severity: 'error', message, since, advice };
}
