import { expect, test } from '@jest/globals';
import { answerHealth, findHealthProblem } from '../src/health.ts';
import { served } from './served.ts';

test('/healthz responds on the admin port and the metrics port', async () => {
  const { adminPort, metricsPort } = await served();
  for (const port of [adminPort, metricsPort]) {
    const response = await fetch(`http://127.0.0.1:${port}/healthz`);
    expect([response.status, await response.text()]).toEqual([200, 'ok\n']);
  }
});

test.each([
  [{}, 503],
  [{ check: 'live' }, 200],
])('answerHealth() with %j returns %i without a quorum', (query, status) => {
  const request = { path: '/healthz', parameters: new Map(Object.entries(query)) };
  expect(answerHealth(request, findHealthProblem({ isServing: false })).status).toBe(status);
});
