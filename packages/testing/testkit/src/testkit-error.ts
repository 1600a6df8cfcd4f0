import { CodedError } from '@reeve/base';

export interface TestkitFacts {
  readonly code: 'did_not_happen' | 'process_failed' | 'not_installed';
}

/** A failure in the testkit, such as a timeout or a process that did not start. */
export class TestkitError extends CodedError<TestkitFacts> {}
