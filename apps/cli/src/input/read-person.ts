import type { Client } from '@reeve/client';
import { localIdentity } from '@reeve/command/input/local-identity';

const PERSONAL_SCHEMES = ['sasl', 'digest', 'x509'];

/** Returns the names of the person who runs this command: the identities of the session, and user@host. */
export async function readPerson(client: Client): Promise<readonly string[]> {
  const identities = (await client.whoAmI()).filter(({ scheme }) => PERSONAL_SCHEMES.includes(scheme));
  return [...new Set([...identities.map(({ scheme, user }) => `${scheme}:${user}`), localIdentity()])];
}
