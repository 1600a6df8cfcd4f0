import { expect, jest, test } from '@jest/globals';

/** The `issuer` of the discovery document. */
let announced = '';

jest.unstable_mockModule('../../src/auth/oidc/provider-fetch.ts', () => ({
  createProviderFetch: () => async () =>
    Response.json({ issuer: announced, authorization_endpoint: 'https://id.example.com/authorize' }),
}));

async function createProvider(issuer: string, answer = issuer) {
  announced = answer;
  const { Provider } = await import('../../src/auth/oidc/provider.ts');
  const redirectUri = 'https://reeve.example.com/callback';
  return new Provider({ issuer: new URL(issuer), clientId: 'reeve', redirectUri, needsGroups: false });
}

test.each([
  ['https://accounts.google.com', 'select_account'],
  ['https://example.okta.com/oauth2/default', 'login'],
  ['https://login.microsoftonline.com/8eaef023-2b34-4da1-9baa-8bc8c9d6a490/v2.0', 'login'],
])('buildUrl() asks %s to prompt with %s after a sign-out', async (issuer, prompt) => {
  const challenge = { state: 'state', nonce: 'nonce', verifier: 'verifier' };
  const url = await (await createProvider(issuer)).buildUrl(challenge, { asksAgain: true, skipsGroups: false });
  expect(url.searchParams.get('prompt')).toBe(prompt);
});

test("check() refuses Microsoft Entra's issuer for all tenants", async () => {
  const toIssuer = (tenant: string) => `https://login.microsoftonline.com/${tenant}/v2.0`;
  const provider = await createProvider(toIssuer('common'), toIssuer('{tenantid}'));
  await expect(provider.check()).rejects.toThrow('the id of your tenant');
});
