import { expect, test } from '@jest/globals';
import { toProblemDetails } from '../src/api/api-error.ts';
import { CHANGE_ROUTES } from '../src/api/routes/tasks/bulk-change.ts';

test('POST /tasks/change refuses a deletion while the index is loading', async () => {
  const state = { watcher: { catchUp: async () => false }, index: { unreadTasks: 5, countSuspects: () => 0 } };
  const context = { state, caller: { name: 'ada', rights: {} }, body: { do: 'delete', filter: {}, upTo: 1 } };
  const error = await Promise.try(() => CHANGE_ROUTES[0]?.run(context as never)).catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'not_initialised' });
  expect(toProblemDetails(error).status).toBe(503);
});
