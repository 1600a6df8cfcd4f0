import type { CoordinatorReport } from '@reeve/server';
import { type HttpAnswer, plain } from './http-service.ts';

export const HEALTH_PATH = '/healthz';

/** A coordinator is healthy while it serves clients. In an ensemble, that requires a quorum. */
export function answerHealth(
  report: Pick<CoordinatorReport, 'isServing'> & Partial<Pick<CoordinatorReport, 'obstacle'>>,
): HttpAnswer {
  if (report.isServing) return plain(200, 'ok\n');
  return plain(503, `not serving: ${report.obstacle?.message ?? 'this coordinator is not part of a quorum'}\n`);
}
