/** How to recognise that a command was allowed or refused. */
interface Expectation {
  /** The output that shows that a long-running command was allowed. */
  readonly until?: RegExp;
  /** The exit code when allowed. Default: 0. */
  readonly exitCode?: number;
  /** The refusal message, if it does not name a role. */
  readonly refusal?: RegExp;
  /** Apache ZooKeeper does not support the command. */
  readonly needsReeve?: true;
}

/**
 * A command, the initials of the roles that may run it (viewer, submitter, worker, master, operator, and `-` for no
 * role), and its arguments. Placeholders such as `{role}` are substituted.
 */
export type CommandRow = readonly [command: string, allowed: string, words?: string, how?: Expectation];

const ALL = 'vswmo';

/** Commands that need no role, with the reason. */
export const WITHOUT_ROLES: Readonly<Record<string, string>> = {
  up: 'starts a coordinator of its own',
  serve: 'starts a coordinator of its own',
  demo: 'starts coordinators of its own',
  coordinator: 'is one',
  'encryption add-key': 'writes a file',
  'coordinator backup': 'reads files, or needs permissions on all znodes',
  'coordinator compare': 'uses four-letter words, and needs an ensemble',
  'coordinator restore': 'writes files',
  'coordinator inspect': 'reads files',
  ...Object.fromEntries(
    ['schema', 'list', 'retry', 'discard'].map((name) => [`outbox ${name}`, 'needs only a database']),
  ),
  'backup list': 'reads files',
  'backup verify': 'reads files',
  'backup prune': 'deletes files',
  restore: 'writes files',
  init: 'writes files',
  ...Object.fromEntries(
    ['apply', 'restart', 'add', 'remove', 'replace', 'restore', 'adopt'].map((name) => [
      `cluster ${name}`,
      'uses ssh and the credentials of its directory',
    ]),
  ),
  'rotate certificates': 'writes files',
  'rotate authority': 'writes files',
  'rotate passwords': 'writes files',
  'rotate finish': 'writes files',
  'coordinator members add': 'needs the super user',
  'coordinator members remove': 'needs the super user',
  'coordinator members replace': 'needs the super user',
  completion: 'prints a script',
};

/** A finished workflow that submitted no tasks. */
export const WORKFLOW = '01900000-0000-7000-8000-0000000000f1';

const SUBSCRIBER = {
  handler: 'nothing',
  options: { queue: 'nobody' },
  sensitive: [],
  workerId: 'gone',
  since: 0,
  offeredAt: 4e12,
};

/** Setup commands that an operator runs. A line with `{role}` runs once per role. */
export const PREPARATIONS: readonly string[] = [
  'submit --wait --tag kind=spare -- true',
  'schedules put nightly --every 1h -- true',
  `workflows submit {files}/flow.yaml --id ${WORKFLOW} --wait`,
  'schedules put paused --every 1h -- true',
  'schedules pause paused',
  'schedules put hourly --every 1h -- true',
  'queues pause nobody',
  'handlers pause nothing',
  'weights set acme 2',
  'weights set globex 2',
  'breakers set key crm',
  'fleet apply {files}/fleet.yaml --no-wait',
  'hosts drain somewhere',
  'namespaces create spare',
  'namespaces create other',
  'token create known --may read',
  'notify add known http://{connect}/told',
  'queue put letters one two three four',
  'barrier close closed',
  'config schema set typed {"type":"string"}',
  'config set max=5 staged=1 halted=1',
  'config set max=6',
  'config set staged=2 --share 10%',
  'config set halted=2 --share 10%',
  'znode create /reeve/consoles/known {"url":"http://127.0.0.1:1","host":"somewhere"} --parents',
  'znode create /reeve/outboxes/old-{role} {"v":1,"outboxId":"old"}',
  ...['report', 'failure', 'receipts'].map((child) => `znode create /reeve/outboxes/old-{role}/${child}`),
  ...['known', 'call-{role}', 'command-{role}'].flatMap((event) => [
    `znode create /reeve/events/${event} ${JSON.stringify({ v: 1, revision: 'first', subscribers: [SUBSCRIBER] })}`,
    `znode create /reeve/events/${event}/first`,
  ]),
  'znode create /reeve/history',
  'znode create /reeve/backups {"v":1,"schedule":{"everyMs":3600000,"since":0}}',
  'znode create /reeve/blobs {"tree":"000000000000","bytes":0}',
  'znode create /reeve/locks/known-{role}',
  'znode create /reeve/locks/tree-{role}/leaf --parents',
];

/** These run last, so that no other command finds a history without a process. */
const HISTORY: readonly CommandRow[] = [
  ['history status', ALL, '--log-level warn', { exitCode: 3 }],
  ['history verify', ALL, '--log-level warn'],
  ['history', 'mo', '--data-dir {files}/history-{role} --port 0', { until: /History started/ }],
  ['history accept-loss', 'mo'],
  ['history forget-standby', 'o'],
  ['history disable', 'o', '--forget'],
];

const PROCESSES: readonly CommandRow[] = [
  // Removes what the master role has left behind.
  ['history disable', 'o', '--forget'],
  ['master', 'mo', '--name of-{role}', { until: /started, connected to/ }],
  ['worker', 'wo', '--commands --queues nobody --nice 0 --no-logs', { until: /started, connected to/ }],
  ['agent', 'wo', '--host of-{role} --data-dir {files}/{role} --listen 127.0.0.1', { until: /started, connected to/ }],
  ['console', ALL, '--port 0', { until: /Read-only/ }],
  ['console link', 'o'],
  ['console sign-out', 'o', 'nobody --namespace default', { exitCode: 3 }],
  ['coordinator status', `-${ALL}`],
  ['coordinator capacity', ALL],
  ['coordinator members list', `-${ALL}`],
  ['migrate', 'o', '--from {connect} --to {connect} --path /reeve/locks --dry-run --verify', { refusal: /--to-auth/ }],
];

const BACKUPS: readonly CommandRow[] = [
  ['backup', 'o', '--to {files}/backups-{role}', { refusal: /Authenticate as an operator/, needsReeve: true }],
  ['backup disable', 'o'],
];

/** That directory has no server, which a relay reports and retries. */
const OUTBOXES: readonly CommandRow[] = [
  ['outbox run', 'so', 'run-{role} --database postgres:///none?host={files}', { until: /Relay of outbox/ }],
  ['outbox status', ALL],
  ['outbox forget', 'so', 'old-{role}'],
];

const TASKS: readonly CommandRow[] = [
  ['submit', 'smo', '--queue nobody -- true'],
  ['tasks list', ALL],
  ['tasks count', ALL],
  ['encryption usage', ALL],
  ['tasks find', ALL, '--handler nothing --unique none', { exitCode: 3 }],
  ['tasks get', ALL, '{waiting}'],
  ['tasks logs', ALL, '{done}'],
  ['tasks replay', ALL, '{done} {files}/handlers.mjs', { exitCode: 2 }],
  ['tasks stream', ALL, '{done}'],
  ['tasks watch', ALL, '{done}'],
  ['tasks start', 'mo', '{waiting}'],
  ['tasks move', 'mo', '{waiting} --to elsewhere'],
  ['tasks move', 'mo', '--handler nothing --to nobody --yes'],
  ['tasks repin', 'mo', '--handler pinned --to of-{role} --force --yes'],
  ['tasks signal', 'so', '{waiting} approve'],
  ['tasks cancel', 'smo', '{waiting}'],
  ['tasks retry', 'mo', '{done}'],
  ['tasks retry', 'mo', '--tag kind=spare --state succeeded --yes'],
  ['tasks delete', 'mo', '--tag kind=spare --yes'],
  ['workflows submit', 'smo', '{files}/flow.yaml --queue nobody'],
  ['workflows get', ALL, WORKFLOW],
  ['workflows retry', 'mo', WORKFLOW],
  ['schedules list', ALL],
  ['schedules get', ALL, 'nightly'],
  ['schedules next', ALL, 'nightly'],
  ['schedules put', 'o', 'of-{role} --every 1h -- true'],
  ['schedules apply', 'o', '{files}/schedules.yaml'],
  ['schedules import crontab', 'o', '{files}/crontab'],
  ['schedules run', 'mo', 'nightly'],
  ['schedules backfill', 'mo', 'nightly --from 2026-01-01 --to 2026-01-03'],
  ['schedules pause', 'mo', 'nightly --reason {role}'],
  ['schedules resume', 'mo', 'paused'],
  ['schedules delete', 'o', 'nightly'],
  ['queues list', ALL],
  ['queues pause', 'o', 'nobody'],
  ['queues resume', 'o', 'nobody'],
  ['queues set', 'o', 'nobody --limit 3 --late 1m'],
  ['handlers list', ALL],
  ['handlers sensitive', ALL],
  ['handlers unmask', 'o', 'charge pin'],
  ['handlers pause', 'o', 'nothing'],
  ['handlers resume', 'o', 'nothing'],
  ['events list', ALL],
  ['events emit', 'smo', 'known --id {role}'],
  ['events unsubscribe', 'wo', 'command-{role} nothing'],
  ['weights list', ALL],
  ['weights shares', ALL],
  ['weights set', 'o', 'acme 3'],
  ['weights remove', 'o', 'acme'],
  ['handlers set', 'o', 'nothing --rate 5/s'],
  ['keys list', ALL],
  ['keys set', 'o', 'api --rate 5/s --limit 2'],
  ['keys release', ALL, 'api:unheld'],
  ['breakers list', ALL],
  ['breakers set', 'o', 'key api'],
  ['breakers close', ALL, 'key api:closed'],
  ['breakers remove', 'o', 'key crm'],
];

const OPERATING: readonly CommandRow[] = [
  ['status', ALL],
  ['workers', ALL],
  ['masters', ALL],
  ['releases', ALL],
  ['check-release', ALL, '{files}/handlers.mjs --only idle'],
  ['fleet list', ALL],
  ['fleet get', ALL, 'idle'],
  ['fleet logs', ALL, 'idle'],
  ['fleet apply', 'o', '{files}/other-fleet.yaml --no-wait'],
  ['fleet scale', 'mo', 'idle 0 --comment {role}'],
  ['fleet rollback', 'mo', 'idle --to 1 --no-wait'],
  ['fleet delete', 'o', 'idle'],
  ['hosts list', ALL],
  ['hosts drain', 'o', 'somewhere'],
  ['hosts resume', 'mo', 'somewhere'],
  ['namespaces list', ALL],
  ['namespaces get', 'mo', 'other'],
  ['namespaces create', 'o', 'by-{role}'],
  ['namespaces limit', 'o', 'other --tasks 5'],
  ['namespaces delete', 'o', 'other --confirm other'],
  ['access list', ALL],
  ['access check', ALL, 'digest:eve:secret-of-twenty-characters'],
  ['access grant', 'o', 'viewer digest:eve:secret-of-twenty-characters'],
  ['access revoke', 'o', 'viewer digest:eve:secret-of-twenty-characters'],
  ['access apply', 'o'],
  ['notify list', 'o'],
  ['notify add', 'o', 'us http://{connect}/told'],
  ['notify remove', 'o', 'known'],
  ['notify secret', 'o', 'https://example.com/hook'],
  ['token list', ALL],
  ['token create', 'o', 'of-{role} --may read'],
  ['token audit', ALL],
  ['audit', ALL],
  ['token hand-over', 'o', 'known grace'],
  ['access remove', 'o', 'leaver --namespace default', { exitCode: 3 }],
  ['access readmit', 'o', 'leaver --namespace default'],
  ['token revoke', 'o', 'known'],
];

const COORDINATING: readonly CommandRow[] = [
  ['lock', 'swo', 'of-{role} -- true'],
  ['lock', ALL, 'nightly --who'],
  ['semaphore', 'swo', 'of-{role} --leases 2 -- true'],
  ['elect', 'swo', 'of-{role} -- true'],
  ['queue put', 'swo', 'letters hello'],
  ['queue take', 'swo', 'letters'],
  ['queue take', 'swo', 'empty --timeout 1s', { exitCode: 124 }],
  ['queue ls', ALL],
  ['queue stats', ALL, 'letters'],
  ['barrier close', 'swo', 'of-{role}'],
  ['barrier open', 'swo', 'closed'],
  ['barrier wait', ALL, 'nothing'],
  ['barrier enter', 'swo', 'of-{role} --members 1 -- true'],
];

const CONFIGURATION: readonly CommandRow[] = [
  ['config get', ALL, 'max'],
  ['config list', ALL],
  ['config history', ALL, 'max'],
  ['config watch', ALL, 'max', { until: /Watching/ }],
  ['config exec', ALL, 'max --once -- true'],
  ['config set', 'o', 'max=7'],
  ['config rollback', 'o', 'max'],
  ['config schema list', ALL],
  ['config schema get', ALL, 'typed'],
  ['config schema set', 'o', 'typed {"type":"number"}'],
  ['config schema delete', 'o', 'typed'],
  ['config rollout status', ALL],
  ['config rollout followers', ALL],
  ['config rollout advance', 'o', 'staged --share 50%'],
  ['config rollout complete', 'o', 'staged'],
  ['config rollout abort', 'o', 'halted'],
  ['config delete', 'o', 'max'],
];

const DISCOVERY: readonly CommandRow[] = [
  ['service register', 'wo', 'web --address 127.0.0.1:80', { until: /registered/ }],
  ['service list', ALL],
  ['service watch', ALL, 'web', { until: / connected/ }],
  ['service resolve', ALL, 'never-registered', { exitCode: 3 }],
];

const ZNODES: readonly CommandRow[] = [
  ['znode ls', ALL, '/reeve'],
  ['znode get', ALL, '/reeve/locks'],
  ['znode tree', ALL, '/reeve/locks'],
  ['znode create', 'swo', '/reeve/locks/znode-{role} text'],
  ['znode set', 'swo', '/reeve/locks/known-{role} text'],
  ['znode delete', 'swo', '/reeve/locks/known-{role}'],
  ['znode delete', 'swo', '/reeve/locks/tree-{role} --recursive'],
  ['znode watch', ALL, '/reeve/locks', { until: /Watching/ }],
  ['znode export', ALL, '/reeve/locks'],
  ['znode import', 'swo', '{files}/znodes --into /reeve/locks/imported-{role}'],
];

/** Every command, repeated where its options need different roles. They run in this order, and operators run last. */
export const COMMANDS: readonly CommandRow[] = [
  ...PROCESSES,
  ...BACKUPS,
  ...OUTBOXES,
  ...TASKS,
  ...OPERATING,
  ...COORDINATING,
  ...CONFIGURATION,
  ...DISCOVERY,
  ...ZNODES,
  ...HISTORY,
];
