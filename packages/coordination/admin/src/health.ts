import type { CoordinatorReport } from '@reeve/server';
import { type HttpAnswer, plain } from './http-service.ts';

export const HEALTH_PATH = '/healthz';

type HealthReport = Pick<CoordinatorReport, 'isServing'> & Partial<Pick<CoordinatorReport, 'obstacle'>>;

/** A coordinator is healthy while it serves clients. In an ensemble, that requires a quorum. */
export function findHealthProblem(report: HealthReport): string | undefined {
  if (report.isServing) return undefined;
  return `not serving: ${report.obstacle?.message ?? 'this coordinator is not part of a quorum'}`;
}

export function answerHealth(report: HealthReport): HttpAnswer {
  const problem = findHealthProblem(report);
  return plain(problem === undefined ? 200 : 503, `${problem ?? 'ok'}\n`);
}
