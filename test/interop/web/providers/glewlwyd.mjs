// Runs Debian's Glewlwyd on loopback, with its own login page. It puts addresses and groups into the ID token.
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { CLIENT, origin, PASSWORD, port, redirects, signingKey, USERS } from './setup.mjs';

const SCHEMA = '/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3';
const SCOPES = ['openid', 'email', 'profile', 'groups'];
const issuer = `${origin}/api/oidc`;
const directory = mkdtempSync(join(tmpdir(), 'glewlwyd-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));

function writeFiles() {
  const property = (multiple) => JSON.stringify({ multiple, read: true, write: true });
  const properties = `"groups":${property(true)},"verified":${property(false)},`;
  const schema = readFileSync(SCHEMA, 'utf8').replace('"picture":', `${properties}"picture":`);
  const subjects = Object.keys(USERS).map(
    (name) => `INSERT INTO gpo_subject_identifier (gposi_plugin_name, gposi_username, gposi_sub)
      VALUES ('oidc', '${name}', 'id-${name}');`,
  );
  const input = `BEGIN; ${schema} ${subjects.join('')}
    UPDATE g_scope SET gs_password_required = 1 WHERE gs_name = 'openid'; COMMIT;`;
  execFileSync('sqlite3', ['database'], { cwd: directory, input });
  // The pages link to other packages, and their `config.json` to a directory.
  execFileSync('cp', ['-rL', '/usr/share/glewlwyd/webapp', directory]);
  rmSync(join(directory, 'webapp/config.json'), { recursive: true });
  writeFileSync(join(directory, 'webapp/config.json'), readFileSync('/usr/share/glewlwyd/templates/config.json'));
  const types = { html: 'text/html', css: 'text/css', js: 'text/javascript', json: 'application/json' };
  const modules = { user: 'user', client: 'client', user_auth_scheme: 'scheme', plugin: 'plugin' };
  const settings = [
    `port=${port} bind_address="127.0.0.1" external_url="${origin}" login_url="login.html" api_prefix="api"`,
    'log_mode="console" log_level="WARNING" cookie_secure=0 admin_scope="g_admin" profile_scope="g_profile"',
    `database={type="sqlite3" path="${directory}/database"} static_files_path="${directory}/webapp/"`,
    `static_files_mime_types=(${Object.entries(types).map(([name, type]) => `{extension=".${name}" mime_type="${type}"}`)})`,
    ...Object.entries(modules).map(([name, path]) => `${name}_module_path="/usr/lib/glewlwyd/${path}"`),
  ];
  writeFileSync(join(directory, 'glewlwyd.conf'), settings.join('\n'));
}

/** Logs in, and returns a function that calls the API as that user. */
async function logIn(username, password) {
  let cookie = '';
  const call = async (method, path, body) => {
    const headers = { cookie, 'content-type': 'application/json' };
    const response = await fetch(`${origin}/api${path}`, { method, headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
    return response;
  };
  cookie = (await call('POST', '/auth/', { username, password })).headers.getSetCookie()[0].split(';')[0];
  return call;
}

async function configure() {
  // The account that Glewlwyd's schema creates in the new database.
  const call = await logIn('admin', 'password');
  for (const name of SCOPES.slice(1))
    await call('POST', '/scope/', { name, display_name: name, password_required: true, scheme: {} });
  const boolean = { type: 'boolean', 'boolean-value-true': 'true', 'boolean-value-false': 'false' };
  const parameters = {
    iss: issuer,
    'jwks-private': JSON.stringify({ keys: [signingKey] }),
    'default-kid': signingKey.kid,
    'jwks-show': true,
    'access-token-duration': 3600,
    'refresh-token-duration': 3600,
    'code-duration': 600,
    'auth-type-code-enabled': true,
    'pkce-allowed': true,
    'subject-type': 'public',
    'allowed-scope': SCOPES,
    'name-claim': 'mandatory',
    'email-claim': 'mandatory',
    claims: [
      { name: 'groups', 'user-property': 'groups', type: 'string', mandatory: true },
      { name: 'email_verified', 'user-property': 'verified', ...boolean, mandatory: true },
    ],
  };
  await call('POST', '/mod/plugin/', { module: 'oidc', name: 'oidc', display_name: 'OIDC', parameters });
  await call('POST', '/client/', {
    client_id: CLIENT.id,
    name: 'Reeve',
    confidential: true,
    client_secret: CLIENT.secret,
    redirect_uri: redirects,
    authorization_type: ['code'],
    token_endpoint_auth_method: ['client_secret_basic', 'client_secret_post'],
    scope: [],
  });
  for (const [username, { email, email_verified, groups }] of Object.entries(USERS)) {
    const properties = { name: username, email, groups, verified: `${email_verified}` };
    await call('POST', '/user/', { username, password: PASSWORD, scope: SCOPES, ...properties });
    // Consents in advance.
    await (await logIn(username, PASSWORD))('PUT', `/auth/grant/${CLIENT.id}`, { scope: SCOPES.join(' ') });
  }
}

writeFiles();
const server = spawn('glewlwyd', ['-c', join(directory, 'glewlwyd.conf')], { stdio: 'inherit' });
server.on('exit', () => process.exit(1));
process.on('exit', () => server.kill('SIGKILL'));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(0));
while (!(await fetch(`${origin}/config`).catch(() => undefined))) await setTimeout(50);
await configure();
console.log(`issuer ${issuer}`);
