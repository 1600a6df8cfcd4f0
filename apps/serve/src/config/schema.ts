import { ROLES } from '@reeve/access/roles';
import { usageError } from '@reeve/command/cli-error';
import { archiveSize } from '@reeve/command/input/memory';
import { namespaceName, outboxName, plainName, queueName } from '@reeve/command/input/names';
import { NOTIFY_TO, notifyHost } from '@reeve/command/input/notify-host';
import { ALLOW_ORIGIN, allowedOrigin, publicUrl } from '@reeve/command/input/origin';
import { headerName, proxyAddress } from '@reeve/command/input/proxy';
import { parseRoleHolder } from '@reeve/command/input/role-holder';
import { groupsSeparator, issuerUrl, sessionLifetime } from '@reeve/command/input/sign-in';
import { checkedRoot, LOG_LEVELS } from '@reeve/command/settings';
import { parseGrant } from '@reeve/console/grants';
import { parseTableName } from '@reeve/relay/schema';
import { z } from 'zod';
import { attempt, component, createFields, type Fields, type Surroundings, section } from './fields.ts';
import type { KeySchema } from './problems.ts';

/** The settings of `reeve serve`, with absolute paths and the values of secrets. Defaults are not filled in. */
export type ServeConfig = z.output<ReturnType<typeof createSchema>>;

/** The settings of a component that is turned on. */
export type Section<Name extends keyof ServeConfig> = Exclude<ServeConfig[Name], false | undefined>;

/** The configuration file. The keys of a component are the flags of its command, in camelCase. */
export function createSchema(surroundings: Surroundings) {
  const f = createFields(surroundings);
  const memberId = f.integer({ min: 1, max: 255 });
  return section({
    $schema: f.text.describe('Location of the JSON Schema, for editors'),
    dataDir: f.path.describe('Directory for all data. Default: `reeve-data` in the working directory.'),
    user: f.text.describe('User that the components run as. Requires starting as root.'),
    id: memberId.describe('Id of this server in `members`'),
    members: z.array(member(f)).min(2).describe('The servers of a replicated cluster. Use the same list on each.'),
    connect: f.text.describe('Coordinators that the components connect to. Default: `members`, or this server.'),
    root: f.checked('text', checkedRoot).describe('Root znode of the cluster. Default: `/reeve`.'),
    host: f.listenHost.describe('Address to listen on. Default: the host of this member, or 127.0.0.1.'),
    plain: f.boolean.describe('Allow remote access to history, logs, releases and HTTP without TLS'),
    allowAnonymous: f.boolean.describe(
      'Give full access to everyone who can reach the coordinator, without a credential',
    ),
    auth: f.credentials.describe('Credentials of components without their own, such as `sasl:USER:PASSWORD`'),
    logLevel: z.enum(LOG_LEVELS).describe('Log level. Default: `info`.'),
    tls: tls(f).describe(
      'TLS for clients and between members, and for history and HTTP unless they listen on a loopback address. Changed files are reloaded.',
    ),
    roles: roles(f).describe(
      'Identities by [role](../operations/access-control.md), to grant and enforce at start-up. None is revoked.',
    ),
    namespaces: namespaces(f).describe('Namespaces to create at start-up, by name. Listed quotas are set.'),
    http: http(f).describe('The port of the console, the HTTP API, `/healthz` and `/metrics`.'),
    metrics: metrics(f).describe('Access to `/metrics`.'),
    coordinator: coordinator(f).describe('Stores the state of the cluster. With `false`, set `connect`.'),
    master: master(f).describe('Assigns tasks and runs schedules. `false` turns it off.'),
    history: history(f).describe('Archives finished tasks and stores large values. `false` turns it off.'),
    console: webConsole(f).describe(
      'Serves the web console and the HTTP API, and sends webhooks. `false` turns it off.',
    ),
    backup: backup(f).describe(
      'Takes and prunes [backups](../operations/backup.md). Off unless the section is present.',
    ),
    outbox: outbox(f).describe(
      'Runs the relay of an [outbox](../guides/integrations/outbox.md). Off unless the section is present.',
    ),
    agent: agent(f).describe('Runs the workers of fleets. Off unless the section is present.'),
    handlers: handlers(f).describe('Runs one worker. Off unless the section is present.'),
  });
}

/** The JSON Schema of the file, as it is published. */
export function createJsonSchema(): KeySchema {
  const schema = createSchema({ directory: '.', readVariable: () => undefined });
  return z.toJSONSchema(schema, { io: 'input', target: 'draft-7' }) as KeySchema;
}

function member(f: Fields) {
  const port = f.integer({ min: 1, max: 65_535 });
  return z.strictObject({
    id: f.integer({ min: 1, max: 255 }).describe('Id of the member, 1 to 255'),
    host: f.host.describe('Host name or address'),
    port: port.optional().describe('Client port. Default: `coordinator.port`.'),
    peerPort: port.optional().describe('Replication port. Default: 2888.'),
    electionPort: port.optional().describe('Election port. Default: 3888.'),
    observer: f.boolean.optional().describe('Replicate without voting'),
  });
}

function tls(f: Fields) {
  return section({
    cert: f.file.describe('Certificate of this server, PEM. Without it, TLS is used only to reach the coordinators.'),
    key: f.file.describe('Private key, PEM. Default: in the file of `cert`.'),
    ca: f.file.describe('Trusted CA certificates, PEM'),
    servername: f.host.describe("Name to verify in the coordinators' certificates"),
    clientCertificates: f.boolean.describe('Require a certificate from every client. The components present `cert`.'),
  });
}

function roles(f: Fields) {
  const identities = f.list(f.secret.transform(attempt(parseRoleHolder)));
  return section(Object.fromEntries(ROLES.map((role) => [role, identities.describe(`The ${role} role`)])));
}

function namespaces(f: Fields) {
  const quotas = section({
    tasks: f.integer({ min: 1, max: 1_000_000_000 }).describe('Maximum number of waiting and running tasks'),
    bytes: f.size(1).describe('Maximum size of stored data'),
    workers: f.integer({ min: 1, max: 1_000_000 }).describe('Maximum number of workers'),
    roles: roles(f).meta({ title: 'map' }).describe('Further identities by role, as in `roles`'),
  });
  return z.record(z.string(), quotas.nullable());
}

function http(f: Fields) {
  return section({
    host: f.listenHost.describe('Address to listen on; `*` for all. Default: `$REEVE_HTTP_HOST`, or `host`.'),
    port: f.port.describe('Port; 0 picks a free one. Default: 7338.'),
    cert: f.file.describe('Certificate for HTTPS. Default: `tls.cert`, unless the address is a loopback address.'),
    key: f.file.describe('Private key. Default: in the file of `cert`.'),
    plain: f.boolean.describe('Serve plain HTTP to other machines, such as a TLS proxy'),
  });
}

function metrics(f: Fields) {
  return section({
    token: f.secret.describe(
      'Bearer token that a scraper must send, or several, one per line. Default: see [Metrics](../operations/serve.md#metrics-endpoint).',
    ),
    public: f.boolean.describe('Serve metrics without a token'),
  });
}

function coordinator(f: Fields) {
  return component({
    config: f.file.describe('A [zoo.cfg](zoo-cfg.md) to use instead of `members` and the other keys of this section'),
    host: f.listenHost.describe('Address to listen on. Default: `host`.'),
    port: f.port.describe('Client port; 0 picks a free one. Default: 2181.'),
    jaas: f.file.describe('JAAS file with the [SASL users](../operations/tls.md#passwords-sasl). Clients must log in.'),
    superUser: f.text.describe('SASL user who may change the members'),
    ensembleSecretFile: f.file.describe('Shared secret that authenticates the members to each other'),
    logDir: f.path.describe('Directory for the transaction log. Default: `dataDir`.'),
    memoryLimit: f
      .size(64)
      .describe('Memory that the coordinator may use. Default: see [Memory](../operations/serve.md#memory).'),
    tick: f.sessionTimeout.describe('Tick time; session timeouts range from 2 to 20 ticks. Default: `2s`.'),
    settings: f.map(f.scalar).describe('Other [zoo.cfg](zoo-cfg.md) keys, such as `audit.enable: true`'),
  });
}

function master(f: Fields) {
  return component({
    auth: f.credentials.describe('Credentials with the master role'),
    name: f.checked('text', plainName).describe('Name of this master. Default: host name and process id.'),
    rank: f.integer({ min: 1, max: 1_000 }).describe('The master with the lowest rank is primary. Default: 100.'),
    sessionTimeout: f.sessionTimeout.describe('Heartbeat timeout before a standby takes over. Default: `6s`.'),
    handOverAfter: f.duration.describe('Standby time of a preferred master before it takes over. Default: `30s`.'),
    retain: f.duration.describe('Retention period of finished tasks. Default: `7d`.'),
    retainFailed: f.duration.describe('Retention period of failed tasks. Default: `30d`.'),
    retainMax: f.integer({ min: 1, max: 10_000_000 }).describe('Maximum number of finished tasks. Default: 100000.'),
    retainSize: f.size(1).describe('Maximum size of retained payloads and results. Default: `512M`.'),
  });
}

function history(f: Fields) {
  const size = f.checked('size', archiveSize);
  return component({
    auth: f.credentials.describe('Credentials with the master role'),
    env: f.map(f.secret).describe('Environment variables, such as `AWS_SECRET_ACCESS_KEY`. Each is a secret.'),
    dataDir: f.path.describe('Directory of the SQLite database. Default: `history` in `dataDir`.'),
    database: f.secret
      .transform(attempt(requirePostgresUrl))
      .meta({ title: 'secret' })
      .describe('PostgreSQL URL, instead of SQLite. Default: `$REEVE_HISTORY_DATABASE`.'),
    blobs: f.text.describe(
      'Keep large values in `s3://BUCKET/PREFIX`, or with `disk` beside SQLite although the coordinators are replicated. Default: `$REEVE_HISTORY_BLOBS`.',
    ),
    host: f.listenHost.describe('Address to listen on. Default: `host`.'),
    port: f.port.describe('Port for queries and large values. Default: 7181, or a free one on a loopback address.'),
    advertise: f.host.describe('Host name or address that clients connect to'),
    retain: f.duration.describe('Retention period of archived tasks. Default: `30d`.'),
    retainSize: size.describe('Maximum size of the database and its blobs. Default: `10G`.'),
    auditRetain: f.duration.describe('Retention period of the audit log, at least `1d`. Default: `1y`.'),
    auditRetainSize: size.describe('Maximum size of the audit log, besides `retainSize`. Default: `1G`.'),
    confirmRetain: f.duration.describe('Apply this `retain` at once, even if it deletes most tasks'),
    confirmRetainSize: size.describe('Apply this `retainSize` at once, even if it deletes most tasks'),
    confirmCluster: f.text.describe('Serve this cluster the tasks that were archived under the roles of a lost one'),
    expectProcesses: z
      .int()
      .min(1)
      .max(100)
      .describe('Report a problem while fewer history processes run. Default: 2, once two have run together.'),
    minFree: f.size(0).describe('Free disk space below which SQLite stops archiving. Default: `1G`.'),
    sessionTimeout: f.sessionTimeout.describe('Heartbeat timeout before a standby takes over. Default: `10s`.'),
  });
}

function webConsole(f: Fields) {
  return component({
    auth: f.credentials.describe('Credentials with the operator role. They also apply `roles` and `namespaces`.'),
    namespace: f.checked('text', namespaceName).describe('Namespace to show. Default: `default`.'),
    publicUrl: f.checked('URL', publicUrl).describe('External URL, such as `https://reeve.example.com`'),
    keyFile: f.path.describe('File with the secret of browser sessions. Default: `console-key` in `dataDir`.'),
    sharedKey: f.boolean.describe('Derive that secret from the cluster instead. Default: true with `members`.'),
    notifyTo: f.list(f.checked('text', notifyHost)).describe(NOTIFY_TO),
    allowOrigin: f.list(f.checked('text', allowedOrigin)).describe(ALLOW_ORIGIN),
    apiPort: f.port.describe('Second port with only the API, in plain HTTP, for a public TLS proxy'),
    apiHost: f.host.describe('Address of that port. Default: `127.0.0.1`.'),
    behindProxy: f
      .list(f.checked('text', proxyAddress))
      .describe('Addresses of a trusted proxy, which reports the addresses of clients'),
    watchCertificate: z
      .array(f.path)
      .describe('Further PEM certificates to report before they expire, such as that of a proxy'),
    userHeader: f.checked('text', headerName).describe('Header with the user that the proxy has authenticated'),
    groupsHeader: f.checked('text', headerName).describe("Header with the groups of the proxy's user"),
    groupsSeparator: f.checked('text', groupsSeparator).describe('Separator of those groups. Default: a comma.'),
    grant: f
      .list(f.checked('text', parseGrant))
      .describe('[Grants](../operations/single-sign-on.md#grants), such as `group:on-call=read,operate`'),
    oidcIssuer: f
      .checked('URL', issuerUrl)
      .describe('OpenID Connect provider for [single sign-on](../operations/single-sign-on.md)'),
    oidcClient: f.text.describe('Client id at the provider'),
    oidcSecret: f.secret.describe('Client secret. Default: `$REEVE_OIDC_SECRET`.'),
    oidcScopes: f.list(f.text).describe('Scopes to request. Default: `openid email profile`, and `groups` if offered.'),
    oidcGroupsClaim: f.text.describe('Claim with the groups. Default: `groups`.'),
    oidcUserinfo: f.boolean.describe('Query UserInfo. Default: if the ID token lacks `email_verified` or the groups.'),
    oidcCa: f.file.describe('CA certificates of the provider, PEM'),
    sessionLifetime: f
      .checked('duration', sessionLifetime)
      .describe('Time until a user of the provider signs in again. Default: `8h`.'),
    links: f.boolean.describe('Accept sign-in links. Default: true.'),
  });
}

function backup(f: Fields) {
  return component({
    auth: f.credentials.describe('Credentials with the operator role in every namespace. Default: those of `console`.'),
    env: f.map(f.secret).describe('Environment variables, such as `AWS_SECRET_ACCESS_KEY`. Each is a secret.'),
    to: f.destination.describe('Directory, or `s3://BUCKET/PREFIX`. Required.'),
    every: f.duration.describe('Time between two backups. Default: `1h`.'),
    keep: f.integer({ min: 1, max: 10_000 }).describe('Number of complete backups to keep. Default: 48.'),
    history: f.boolean.describe('Include archived tasks and their large values. Default: true.'),
  });
}

function outbox(f: Fields) {
  return component({
    auth: f.credentials.describe('Credentials with the submitter role. Default: those of `console`.'),
    namespace: f.checked('text', namespaceName).describe('Namespace to submit to. Default: `default`.'),
    name: f.checked('text', outboxName).describe('Name of the outbox. Required.'),
    database: f.secret
      .transform(attempt(requireOutboxUrl))
      .meta({ title: 'secret' })
      .describe('PostgreSQL or MySQL URL. Default: `$REEVE_OUTBOX_DATABASE`.'),
    table: f.checked('text', parseTableName).describe('Name of the table. Default: `reeve_outbox`.'),
    commands: f.boolean.describe(
      'Let rows run commands and workflows. Every writer of the table can then run any program.',
    ),
    poll: f.duration.describe('Time between two reads of an empty table. Default: `100ms`.'),
    lateAfter: f.duration.describe('Age at which a waiting row is a problem. Default: `1m`.'),
    sessionTimeout: f.sessionTimeout.describe('Heartbeat timeout before a standby takes over. Default: `6s`.'),
  });
}

/** The keys of the components that run tasks. */
function taskRunner(f: Fields) {
  return {
    auth: f.credentials.describe('Credentials with the worker role'),
    env: f.map(f.secret).describe('Environment variables. Each is a secret.'),
    user: f.text.describe('User that it and its tasks run as. Default: `user`.'),
    namespace: f.checked('text', namespaceName).describe('Namespace to serve. Default: `default`.'),
    labels: f.map(f.scalar).describe('Labels that tasks can select'),
    resources: f.map(f.scalar).describe('Counted resources, such as `cpu: 16`'),
    devices: f.map(f.list(f.scalar)).describe('Devices to allocate, such as `gpu: [0, 1]`'),
    sessionTimeout: f.sessionTimeout.describe('Heartbeat timeout. Default: `10s`.'),
    listenCert: f.file.describe(
      'Certificate for serving logs and releases, PEM. Default: `tls.cert`, unless it has its own `user`.',
    ),
    listenKey: f.file.describe('Private key, PEM. Default: in the file of `listenCert`.'),
  };
}

function agent(f: Fields) {
  return component({
    ...taskRunner(f),
    dataDir: f.path.describe('Directory for releases and logs. Default: `agent` in `dataDir`.'),
    host: f.text.describe('Name of this host. Default: the host name.'),
    memory: f.size(0).describe("Total memory of the workers. Default: 75% of the machine's."),
    listen: f.host.describe('Address for serving releases and logs. Default: the one that reaches the coordinators.'),
    port: f.port.describe('Port for serving releases and logs. Default: a free one.'),
    stopWorkers: f.duration.describe('Time that workers get to stop on shutdown. Default: `30s`.'),
    finishOnce: f.duration.describe('Time that at-most-once tasks get to finish on shutdown. Default: `1h`.'),
    keepWorkers: f.boolean.describe('Leave the workers running on shutdown, for the next agent to adopt'),
  });
}

function handlers(f: Fields) {
  const slots = f.integer({ min: 1, max: 10_000 });
  return component({
    files: f.list(f.file).describe('JavaScript or TypeScript modules that export handlers'),
    commands: f.boolean.describe('Also run command tasks. Every submitter can then run any program on this machine.'),
    slots: slots.describe('Maximum number of concurrent tasks. Default: 4.'),
    concurrency: slots.describe('Like `slots`, but tasks share a few processes'),
    queues: f.list(f.checked('text', queueName)).describe('Queues to serve. Default: those of the handlers.'),
    ...taskRunner(f),
    name: f.checked('text', plainName).describe('Prefix of the worker id. Default: the host name.'),
    release: f.scalar.describe('Name of the code, such as `v42`. Default: `$REEVE_RELEASE`.'),
    check: f.text.describe('Handler to run once as a start-up check'),
    memory: f.size(16).describe('Memory per task'),
    recycleTasks: f.integer({ min: 1, max: 1e15 }).describe('Replace a handler process after this many tasks'),
    recycleMemory: f.size(64).describe('Replace a handler process whose resident memory exceeds this'),
    nice: f.integer({ min: 0, max: 19 }).describe('CPU priority of tasks. Default: 5.'),
    grace: f.duration.describe('Time between aborting an attempt and killing its process. Default: `2s`.'),
    drain: f.duration.describe('Time that running tasks get to finish on shutdown. Default: `30s`.'),
    finishOnce: f.boolean.describe('On shutdown, wait for at-most-once tasks without a time limit. Default: `true`.'),
    logsHost: f.host.describe('Address for serving task logs. Default: the one that reaches the coordinators.'),
    logsPort: f.port.describe('Port for serving task logs. Default: a free one.'),
  });
}

function requirePostgresUrl(url: string): string {
  if (/^postgres(ql)?:\/\/[^\r\n]*$/.test(url)) return url;
  throw usageError('The value is not a PostgreSQL URL', 'Example: postgres://reeve:PASSWORD@db.example.com/reeve.');
}

function requireOutboxUrl(url: string): string {
  if (/^(postgres(ql)?|mysql|mariadb):\/\/[^\r\n]*$/.test(url)) return url;
  throw usageError(
    'The value is not a PostgreSQL or MySQL URL',
    'Example: postgres://app:PASSWORD@db.example.com/shop.',
  );
}
