export { applyCut } from './apply-cut.ts';
export { type Call, type Family, hasBegunUndo, isFailure, isInPlace, isUndone } from './call.ts';
export { type ChildMark, ChildMarks, parseRunKey, toChildRef, toRunKey } from './child-marks.ts';
export { type ChildFacts, listChildren, readCalls, toReachedName } from './journal-calls.ts';
export {
  hasResult,
  hasWorkOf,
  listWorkAfter,
  type PlannedCall,
  planRetry,
  type RetryPlan,
  type RetryRequest,
} from './plan-retry.ts';
export { planUndo } from './plan-undo.ts';
export * from './records.ts';
export { resumeJournal } from './resume-journal.ts';
export * from './undo-progress.ts';
