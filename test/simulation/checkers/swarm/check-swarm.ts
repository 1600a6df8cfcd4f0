import type { Violation } from '../../history.ts';
import { checkAnswers } from './answers.ts';
import { checkContextCalls } from './calls.ts';
import { checkCancellation } from './cancellation.ts';
import { checkChildUndos } from './child-undos.ts';
import { checkDeduplication, checkSubmission } from './deduplication.ts';
import { checkFamily } from './families.ts';
import { checkOutcome } from './outcomes.ts';
import { checkReplay } from './replay.ts';
import { checkRetention } from './retention.ts';
import { checkStarts } from './starts.ts';
import { checkStepRecords } from './step-records.ts';
import { checkStreams } from './streams.ts';
import type { Evidence } from './subject.ts';
import { checkSuspensions } from './suspensions.ts';
import { checkUndos } from './undos.ts';

const CHECKS = [
  checkReplay,
  checkStepRecords,
  checkContextCalls,
  checkAnswers,
  checkCancellation,
  checkUndos,
  checkChildUndos,
  checkOutcome,
  checkStarts,
  checkDeduplication,
  checkFamily,
  checkStreams,
  checkSuspensions,
  checkRetention,
];

/** Checks the guarantees of docs/reference/guarantees.md for every generated task. */
export function* checkSwarm(evidence: Evidence): Generator<Violation> {
  for (const subject of evidence.subjects) {
    for (const check of CHECKS) {
      for (const [rule, message] of check(subject, evidence)) yield { rule, taskId: subject.task.id, message };
    }
  }
  for (const submission of evidence.submissions) {
    for (const [rule, message] of checkSubmission(submission, evidence)) yield { rule, message };
  }
}
