import type { CoordinatorReport } from '@reeve/server';
import { type HttpAnswer, type HttpRequest, plain } from './http-service.ts';

export const HEALTH_PATH = '/healthz';

type HealthReport = Pick<CoordinatorReport, 'isServing'> & Partial<Pick<CoordinatorReport, 'obstacle'>>;

/** A coordinator is healthy while it serves clients. In an ensemble, that requires a quorum. */
export function findHealthProblem(report: HealthReport): string | undefined {
  if (report.isServing) return undefined;
  return `not serving: ${report.obstacle?.message ?? 'this coordinator is not part of a quorum'}`;
}

/** With `check=live`, any answer is a success, because a restart would not fix the problem. */
export function answerHealth({ parameters }: HttpRequest, problem: string | undefined): HttpAnswer {
  return problem === undefined || parameters.get('check') === 'live' ? plain(200, 'ok\n') : plain(503, `${problem}\n`);
}
