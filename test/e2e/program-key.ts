import { randomBytes } from 'node:crypto';
import { connect } from '@reeve/client';
import { RIGHTS } from '@reeve/console/rights';
import { newKey, TokenStore } from '@reeve/console/tokens';

/** Creates an API key with all rights, as `reeve token create` does. */
export async function programKey(servers: string, name = `test-${randomBytes(4).toString('hex')}`): Promise<string> {
  const client = await connect({ servers });
  try {
    const key = newKey();
    await new TokenStore(client, '/reeve').create({ name, key, may: RIGHTS });
    return key;
  } finally {
    await client.close();
  }
}
