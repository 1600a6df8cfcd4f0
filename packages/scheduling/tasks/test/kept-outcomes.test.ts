import { expect, test } from '@jest/globals';
import { describeKeptOutcomes } from '../src/durable/kept-outcomes.ts';
import type { TaskId } from '../src/records/task.ts';

test.each([
  ['signal', 'the wait of a signal that has to be sent again'],
  ['step', 'the step that runs again'],
] as const)('describeKeptOutcomes advises only the retry that discards a kept %s', (kind, start) => {
  const warning = describeKeptOutcomes('task' as TaskId, [{ kind, name: 'approve', after: 'reserve' }]);
  expect(warning).toContain(`--from and ${start}.`);
});
