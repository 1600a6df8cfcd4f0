import type { CoordinatorReport } from '@reeve/server';
import { type HttpAnswer, plain } from './http-service.ts';

export const HEALTH_PATH = '/healthz';

/** A coordinator is healthy while it serves clients. In an ensemble, that requires a quorum. */
export function answerHealth({ isServing }: Pick<CoordinatorReport, 'isServing'>): HttpAnswer {
  return isServing ? plain(200, 'ok\n') : plain(503, 'not serving: this coordinator is not part of a quorum\n');
}
