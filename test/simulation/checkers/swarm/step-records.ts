/* What a journal holds: the payload with which the task began, no result of an interrupted step, and each failed try. */
import { isStepEntry } from '@reeve/tasks/journal';
import { type Evidence, type Finding, listPassesOfWork, type Subject } from './subject.ts';

export function* checkPayload(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (subject.kind === 'fan-out') return;
  // A manual retry of a plain handler starts from the top, and a fallback handler has no schema.
  const passes =
    subject.kind === 'plain'
      ? subject.passes.filter(({ stamp }) => stamp !== undefined)
      : listPassesOfWork(subject, evidence).filter(({ taskId }) => taskId === subject.task.id);
  const stamps = new Set(passes.map(({ stamp }) => stamp));
  if (stamps.size > 1) yield ['payload-changed', `its passes saw the defaults ${[...stamps]}`];
  if (subject.run.status?.error?.code === 'payload_invalid' && passes.length > 0)
    yield ['payload-changed', 'its schema failed it after it had begun'];
}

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
