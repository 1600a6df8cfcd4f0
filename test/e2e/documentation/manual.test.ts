import { beforeAll, describe, test } from '@jest/globals';
import { programKey } from '../program-key.ts';
import { expectOutput, hasOutput, manual, startCluster } from './examples.ts';

describe('the manual', () => {
  let address = '';
  let env: Record<string, string> = {};

  beforeAll(async () => {
    const { connect, console } = await startCluster();
    address = connect;
    env = { API: `${new URL(console).origin}/api/v1`, KEY: await programKey(connect, 'me') };
  }, 90_000);

  test.each(manual.filter(hasOutput))(
    '$title prints the documented output',
    (example) => expectOutput(example, address, env),
    120_000,
  );
});
