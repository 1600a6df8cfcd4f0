/* What a journal holds: no result of an interrupted step, and each failed try. */
import { isStepEntry } from '@reeve/tasks/journal';
import type { Finding, Subject } from './subject.ts';

export function* checkStepRecords({ journal, passes }: Subject): Generator<Finding> {
  const executions = passes.flatMap((pass) => pass.executions);
  for (const entry of journal.map((write) => write.entry).filter(isStepEntry)) {
    const { name, state, value, failures = 0, failedTries = [] } = entry;
    const own = executions.filter((one) => one.name === name);
    if (state === 'succeeded' && own.some((one) => one.value === value && one.abort !== undefined))
      yield ['interrupted-step-recorded', `step ${name} returned ${value} after its signal had fired`];
    // Generated steps fail too rarely to reach the limits on failed tries. Those of earlier runs come first.
    const ofRun = failedTries.slice(Math.max(0, failedTries.length - failures));
    if (ofRun.length !== failures || ofRun.some(({ attempt }, at) => attempt !== at + 1))
      yield [
        'failed-tries',
        `step ${name} failed ${failures} times, and lists ${failedTries.map((one) => one.attempt)}`,
      ];
    for (const { attempt, error } of failedTries) {
      const thrower = own.find((one) => error.message === `execution ${one.value}`);
      if (thrower !== undefined && (thrower.step?.attempt !== attempt || thrower.outcome !== 'failed'))
        yield ['failed-tries', `try ${attempt} of step ${name} has the error of another execution: ${error.message}`];
    }
  }
}
