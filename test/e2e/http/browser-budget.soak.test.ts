import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { connect as connectSdk } from '@reeve/sdk';
import { connect } from '@reeve/sdk-core/http';
import { atTestEnd, eventuallyPasses, startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve as command } from '../fleet.ts';
import { programKey } from '../program-key.ts';

const STREAMS_MAX = 5_000;
const STREAMS_PER_TASK_MAX = 250;

interface Viewer {
  readonly response: IncomingMessage;
  /** Resolves with the whole text. */
  readonly ended: Promise<string>;
}

/** Resolves once the backlog or the error has arrived. */
function view(url: string, token: string): Promise<Viewer> {
  return new Promise((resolve, reject) => {
    const options = { agent: false, headers: { authorization: `Bearer ${token}` } };
    get(`${url}/api/v1/browser/stream`, options, (response) => {
      let text = '';
      const ended = new Promise<string>((end) => response.on('close', () => end(text)));
      response.on('data', (bytes) => {
        text += bytes;
        if (text.includes('"state"') || response.statusCode !== 200) resolve({ response, ended });
      });
    }).on('error', reject);
  });
}

/** Opens a stream, and waits out the limits on new requests. */
async function open(url: string, token: string): Promise<Viewer> {
  let viewer: Viewer | undefined;
  await eventuallyPasses(async () => {
    viewer = await view(url, token);
    expect(viewer.response.statusCode).toBe(200);
  });
  return viewer as Viewer;
}

test('a console holds 5,000 streams of browsers, refuses more, and still serves producers', async () => {
  const local = ['--port', '0', '--console-port', '0', '--data-dir', join(temporaryDirectory(), 'data')];
  const up = await startProcess(command('up', '--json', ...local, '--masters', '1', '--workers', '1'), {
    ready: /"connect".*\n/,
    readyDeadlineMs: 60_000,
  });
  const started = JSON.parse(up.stdout) as { connect: string; console: string };
  const url = new URL(started.console).origin;
  const sdk = await connectSdk({ connect: started.connect });
  atTestEnd(() => sdk.close());
  const producer = connect({ console: url, apiKey: await programKey(started.connect) });
  const requests = Array.from({ length: 1_001 }, () => ({ handler: 'idle', queue: 'idle' }));
  const tasks = await producer.submitAll(requests);
  const [popular = '', ...tokens] = await Promise.all(tasks.map(({ taskId }) => sdk.task(taskId).createToken()));
  const viewers: Viewer[] = [];
  while (viewers.length < STREAMS_PER_TASK_MAX) viewers.push(await open(url, popular));
  await eventuallyPasses(async () => expect(await (await view(url, popular)).ended).toContain('streams for this task'));
  for (let at = 0; viewers.length < STREAMS_MAX; at += 50)
    viewers.push(...(await Promise.all(tokens.slice(at % 1_000, (at % 1_000) + 50).map((one) => open(url, one)))));
  expect(await (await view(url, tokens[0] ?? '')).ended).toContain('streams from browsers');
  const [echo] = await producer.submitAll([{ argv: ['echo', 'served'] }]);
  expect(await echo?.result()).toMatchObject({ stdout: 'served\n' });
  await sdk.tasks.cancel({ queue: 'idle' });
  const texts = await Promise.all(viewers.map(({ ended }) => ended));
  expect(texts.filter((text) => text.includes('"outcome":"cancelled"'))).toHaveLength(STREAMS_MAX);
  await open(url, await (await producer.submit('idle', null, { queue: 'idle' })).createToken());
}, 300_000);
