import { createHash } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { connect as openClient } from '@reeve/client';
import { atTestEnd } from '@reeve/testkit';
import { Stage } from './stage.ts';

const OPERATOR = 'root:secret';

test.each([1, 20])(
  'finished() of %d unfinished tasks rejects for a caller without a role',
  async (count) => {
    const stage = await Stage.open();
    // Once roles are in effect, connect() itself rejects such a caller.
    const stranger = await stage.reeve();
    const submitted = await stranger.submitAll(Array(count).fill({ handler: 'resize' }));
    const auth = [{ scheme: 'digest', auth: Buffer.from(OPERATOR) }];
    const operator = await openClient({ servers: `127.0.0.1:${stage.port}`, auth });
    atTestEnd(() => operator.close());
    const access = new AccessStore(operator, stage.layout.root);
    await access.grant('operator', [`digest:root:${createHash('sha1').update(OPERATOR).digest('base64')}`]);
    await access.apply();

    const waits = submitted.map(({ taskId }) => stranger.task(taskId).finished({ timeoutMs: 20_000 }));
    for (const result of await Promise.allSettled(waits))
      expect(result).toMatchObject({ reason: { code: 'refused', facts: { reason: 'no_auth' } } });
  },
  30_000,
);
