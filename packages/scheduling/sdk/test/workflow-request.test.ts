import { expect, test } from '@jest/globals';
import { checkedWorkflow, checkSchedules } from '@reeve/sdk/requests';

const withTask = (task: object) => ({ version: 3, steps: { a: { task } } });
const nested = (task: object) => withTask({ handler: 'workflow:inner', payload: { workflow: withTask(task) } });

test('checkedWorkflow() stores canonical options, in nested workflows too', async () => {
  expect(await checkedWorkflow('w', nested({ shell: 'true', once: true, timeout: '5m', memory: '1G' }))).toEqual(
    nested({ argv: [], shell: 'true', repeat: 'once', timeoutMs: 300_000, memoryMb: 1_024 }),
  );
});

test.each([{ argv: ['a'], timout: '5m' }, { argv: ['a'], keys: [{ $concat: ['no family', 'x'] }] }, { argv: [] }])(
  'the nested task %j is rejected in a workflow and in a schedule',
  async (task) => {
    await expect(checkedWorkflow('w', nested(task))).rejects.toMatchObject({ code: 'invalid_task' });
    const scheduled = { handler: 'workflow:w', payload: { workflow: nested(task) } };
    await expect(checkSchedules({ s: { cron: '@daily', task: scheduled } })).rejects.toMatchObject({
      code: 'invalid_schedule',
    });
  },
);
