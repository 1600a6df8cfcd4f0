import { expect, test } from '@jest/globals';
import { answerHealth } from '../src/health.ts';
import { served } from './served.ts';

test('/healthz responds on the admin port and the metrics port', async () => {
  const { adminPort, metricsPort } = await served();
  for (const port of [adminPort, metricsPort]) {
    const response = await fetch(`http://127.0.0.1:${port}/healthz`);
    expect([response.status, await response.text()]).toEqual([200, 'ok\n']);
  }
});

test('answerHealth() returns 503 without a quorum', () => {
  expect(answerHealth({ isServing: false }).status).toBe(503);
});
