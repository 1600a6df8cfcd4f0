import { isAbsolute, relative } from 'node:path';
import { CodedError, codeOf, messageOf } from '@reeve/base';
import { memoryLimitBytes } from '@reeve/base/platform';
import { quote } from '@reeve/command/cli-error';
import { parseDuration } from '@reeve/command/input/duration';
import { isLoopback } from '@reeve/command/input/listen-host';
import { findSignInConflicts } from '@reeve/command/input/sign-in';
import { isNamespaceName, NAMESPACE_DEFAULT, NAMESPACE_NAME_RULE } from '@reeve/tasks/namespace-name';
import { locateData } from '../data-layout.ts';
import { findOwnMember, locateCoordinator, locateHistory, locateHttp } from '../endpoints.ts';
import { deriveSettings, formatMember, generateZooCfg } from '../zoo-cfg.ts';
import type { Problem } from './problems.ts';
import type { ServeConfig } from './schema.ts';

/** A condition, the key to change if it holds, and the message. */
type Rule = readonly [isBroken: unknown, key: string | Problem['path'], message: string];

const CLIENTS = ['master', 'history', 'console', 'agent', 'handlers'] as const;

/** Finds the settings that are valid alone, but not together. */
export function findConflicts(config: ServeConfig): readonly Problem[] {
  const groups = [
    checkMembers,
    checkCoordinator,
    checkTls,
    checkPorts,
    checkAccess,
    checkClosed,
    checkServers,
    checkSignIn,
    checkBackup,
    checkOutbox,
    checkTaskRunners,
  ];
  return groups
    .flatMap((check) => check(config))
    .filter(([isBroken]) => isBroken)
    .map(([, key, message]) => ({ path: typeof key === 'string' ? key.split('.') : key, message }));
}

function isOn(config: ServeConfig, name: (typeof CLIENTS)[number]): boolean {
  return name === 'agent' || name === 'handlers' ? Boolean(config[name]) : config[name] !== false;
}

function checkMembers(config: ServeConfig): readonly Rule[] {
  const { id, members, coordinator, history } = config;
  if (members === undefined) {
    return [[id && !(coordinator || undefined)?.config, 'id', '"id" requires "members". Remove it on one machine.']];
  }
  const ids = members.map((member) => member.id);
  const addresses = members.map(formatMember);
  const { database, dataDir } = history || {};
  return [
    [
      coordinator !== false && !findOwnMember(config),
      id ? 'id' : 'members',
      `Set "id" to this server's id: one of ${ids.join(', ')}.`,
    ],
    ...ids.map((one, at): Rule => [ids.indexOf(one) < at, ['members', at], `Two members have the id ${one}.`]),
    ...addresses.map(
      (one, at): Rule => [addresses.indexOf(one) < at, ['members', at], `Two members have the address ${one}.`],
    ),
    [
      history !== false && (database ?? dataDir) === undefined,
      'members',
      'Members cannot each keep their own history. Set history.database to a PostgreSQL URL, or set history.dataDir on one member and "history: false" on the others.',
    ],
  ];
}

function checkCoordinator(config: ServeConfig): readonly Rule[] {
  const { coordinator = {}, connect, members, dataDir } = config;
  if (coordinator === false) {
    return [
      [!connect && !members, 'coordinator', 'Without a coordinator, set "connect" to the addresses of the others.'],
    ];
  }
  const { config: zooCfg, settings = {}, ...keys } = coordinator;
  if (zooCfg !== undefined) {
    const others = [...Object.keys(keys), ...(coordinator.settings ? ['settings'] : [])];
    return [
      [
        members,
        'members',
        '"members" cannot be used with coordinator.config. List them in that file, and set "connect".',
      ],
      [
        !dataDir,
        'coordinator.config',
        'With coordinator.config, also set "dataDir", usually to the dataDir of that file.',
      ],
      ...others.map(
        (key): Rule => [
          true,
          ['coordinator', key],
          `coordinator.${key} cannot be used with coordinator.config. Set it in that file.`,
        ],
      ),
    ];
  }
  const derived = deriveSettings(config);
  const isReserved = (key: string) => Object.hasOwn(derived, key) || /^(server\.\d+|dynamicConfigFile)$/.test(key);
  return [
    [keys.superUser && !keys.jaas, 'coordinator.superUser', 'coordinator.superUser requires coordinator.jaas.'],
    [keys.ensembleSecretFile && !members, 'coordinator.ensembleSecretFile', 'An ensemble secret requires "members".'],
    ...Object.keys(settings).map(
      (key): Rule => [
        isReserved(key.replace(/^zookeeper\./, '')),
        ['coordinator', 'settings', key],
        `${quote(key)} follows from other keys of this file. Remove it, or use coordinator.config.`,
      ],
    ),
  ];
}

function checkTls(config: ServeConfig): readonly Rule[] {
  const { tls, http = {}, plain, members, coordinator } = config;
  const isGenerated = coordinator !== false && coordinator?.config === undefined;
  const isExposed = ({ host, certificate }: ReturnType<typeof locateHttp>) =>
    !isLoopback(host) && !certificate && !plain;
  const [web, history] = [locateHttp(config), locateHistory(config)];
  const isProxied = /^https:/i.test((config.console || undefined)?.publicUrl ?? '');
  return [
    [tls && !tls.cert && isGenerated, 'tls', 'The coordinator needs a certificate for TLS. Set tls.cert.'],
    [tls?.key && !tls.cert, 'tls.key', 'tls.key requires tls.cert.'],
    [tls?.clientCertificates && !(tls.cert && tls.ca), 'tls', 'tls.clientCertificates requires tls.cert and tls.ca.'],
    [tls && members && isGenerated && !tls.ca, 'tls', 'Members verify each other with tls.ca. Set it.'],
    [http.key && !http.cert, 'http.key', 'http.key requires http.cert.'],
    [http.cert && http.plain, 'http.plain', 'http.plain cannot be used with http.cert. Remove one.'],
    [
      isOn(config, 'console') && isExposed(web) && !http.plain && !isProxied,
      http.host ? 'http.host' : 'host',
      `Refusing to serve HTTP on ${web.host} without TLS: API keys would be sent unencrypted. Set tls.cert, or an https --public-url behind a TLS proxy, or --plain ("plain: true") on a trusted network.`,
    ],
    [
      isOn(config, 'history') && isExposed(history),
      'host',
      `Refusing to serve history on ${history.host} without TLS: tasks would be sent unencrypted. Set tls.cert, or --plain ("plain: true") on a trusted network. To open only the HTTP port, use --http-host.`,
    ],
  ];
}

function checkPorts(config: ServeConfig): readonly Rule[] {
  const { coordinator = {}, members, tls, agent, handlers } = config;
  const clientPort = coordinator && !coordinator.config ? locateCoordinator(config).port : undefined;
  const ports = Object.entries({
    'coordinator.port': clientPort,
    'http.port': locateHttp(config).port,
    'history.port': isOn(config, 'history') ? locateHistory(config).port : undefined,
    'agent.port': (agent || undefined)?.port,
    'handlers.logsPort': (handlers || undefined)?.logsPort,
  });
  return [
    [clientPort === 0 && (members ?? tls), 'coordinator.port', 'With "members" or TLS, the port cannot be 0.'],
    ...ports.map(([key, port]): Rule => {
      const [first] = ports.find(([, other]) => other === port) ?? [];
      return [port && first !== key, key, `${first} and ${key} are both ${port}. Change one.`];
    }),
  ];
}

function checkAccess(config: ServeConfig): readonly Rule[] {
  const { roles, namespaces = {}, metrics, coordinator } = config;
  const needsLogin = (coordinator || undefined)?.jaas !== undefined;
  const anonymous = CLIENTS.filter((name) => isOn(config, name) && !((config[name] || undefined)?.auth ?? config.auth));
  return [
    [
      metrics?.public && metrics.token,
      'metrics.public',
      'metrics.public cannot be used with metrics.token. Remove one.',
    ],
    [roles && !roles.operator?.length, 'roles', '"roles" needs an operator, or nobody could change them again.'],
    [
      anonymous.length > 0 && (needsLogin || (roles && !config.tls?.clientCertificates)),
      needsLogin ? 'coordinator.jaas' : 'roles',
      `The cluster would reject ${anonymous.join(', ')}. Set "auth" at the top level, or in each of these sections.`,
    ],
    ...Object.entries(namespaces).flatMap(([name, settings]): Rule[] => [
      [
        !isNamespaceName(name),
        ['namespaces', name],
        `Invalid namespace name ${quote(name)}. Use ${NAMESPACE_NAME_RULE}.`,
      ],
      [
        name === NAMESPACE_DEFAULT,
        ['namespaces', name],
        'The namespace "default" always exists, and has no quota. Remove it.',
      ],
      [
        settings?.roles && !roles,
        ['namespaces', name, 'roles'],
        'The roles of a namespace require "roles" at the top level.',
      ],
    ]),
  ];
}

/** The coordinator has the same rules. With `coordinator.settings`, `findZooCfgProblems` applies those. */
function checkClosed(config: ServeConfig): readonly Rule[] {
  const { allowAnonymous, coordinator = {}, tls, members } = config;
  if (coordinator === false) {
    return [[allowAnonymous, 'allowAnonymous', '"allowAnonymous" has no effect without a coordinator. Remove it.']];
  }
  if (allowAnonymous || (coordinator.config ?? coordinator.settings)) return [];
  const { host } = locateCoordinator(config);
  const hasLogin = coordinator.jaas ?? deriveSettings(config)['reeve.requireAclAt'] ?? tls?.clientCertificates;
  const isSpread = host === '*' || members?.some((member) => !isLoopback(member.host));
  const optOut = 'To admit everyone who can reach the port, add "allowAnonymous: true" or --allow-anonymous.';
  return [
    [
      !isLoopback(host) && !hasLogin,
      config.host ? 'host' : members ? 'members' : 'coordinator.host',
      `Refusing to accept clients on ${host} without authentication. Set coordinator.jaas, "roles" or tls.clientCertificates. To open only the HTTP port, use --http-host. ${optOut}`,
    ],
    [
      members && isSpread && !(tls ?? coordinator.ensembleSecretFile),
      'members',
      `Refusing to accept members without authentication. Set "tls" or coordinator.ensembleSecretFile. ${optOut}`,
    ],
  ];
}

function checkServers({ history, console: web, plain, http }: ServeConfig): readonly Rule[] {
  const { database, dataDir, minFree, retain, blobs } = history || {};
  const { keyFile, sharedKey, apiHost, apiPort, publicUrl } = web || {};
  return [
    [
      database && dataDir,
      'history.dataDir',
      'history.dataDir is for SQLite, and history.database for PostgreSQL. Remove one.',
    ],
    [database && minFree, 'history.minFree', 'history.minFree applies only to SQLite. Remove it.'],
    [retain && !/[1-9]/.test(retain), 'history.retain', 'history.retain must be longer than 0. Example: 90d.'],
    [
      blobs && !/^s3:\/\//i.test(blobs) && blobs !== 'disk',
      'history.blobs',
      'history.blobs must be a URL such as s3://BUCKET/PREFIX, or "disk".',
    ],
    [database && blobs === 'disk', 'history.blobs', 'history.blobs: disk applies only to SQLite. Remove it.'],
    [keyFile && sharedKey, 'console.sharedKey', 'console.sharedKey cannot be used with console.keyFile. Remove one.'],
    [apiHost && apiPort === undefined, 'console.apiHost', 'console.apiHost requires console.apiPort.'],
    [
      apiHost && !isLoopback(apiHost) && !plain && !http?.plain && !/^https:/i.test(publicUrl ?? ''),
      'console.apiHost',
      'console.apiPort has no TLS. Put a TLS proxy in front of it, and set an https console.publicUrl.',
    ],
  ];
}

function checkSignIn({ console: web }: ServeConfig): readonly Rule[] {
  if (!web) return [];
  const conflicts = findSignInConflicts(web, (key) => `console.${key}`);
  return [
    ...conflicts.map(({ key, message }): Rule => [true, ['console', key], `${message}.`]),
    [web.oidcSecret && !web.oidcIssuer, 'console.oidcSecret', 'console.oidcSecret requires console.oidcIssuer.'],
    // Without any grant, every user of the proxy could read.
    [web.grant?.length === 0, 'console.grant', 'console.grant is empty. Add a grant, such as group:on-call=read.'],
  ];
}

function checkBackup({ backup, console: web, auth, roles, coordinator, tls }: ServeConfig): readonly Rule[] {
  if (!backup) return [];
  const { to, every } = backup;
  const needsLogin = (coordinator || undefined)?.jaas ?? (roles && !tls?.clientCertificates);
  return [
    [to === undefined, 'backup', 'Set backup.to to a directory, or to a URL such as s3://BUCKET/PREFIX.'],
    [to && !isAbsolute(to) && !/^s3:\/\//i.test(to), 'backup.to', 'backup.to must be a directory or an s3:// URL.'],
    [every && parseDuration(every) < 1_000, 'backup.every', 'backup.every must be at least 1s. Example: 1h.'],
    [
      needsLogin && !(backup.auth ?? (web || undefined)?.auth ?? auth),
      'backup',
      'The cluster would reject backups. Set backup.auth to credentials with the operator role.',
    ],
  ];
}

function checkOutbox({ outbox, console: web, auth, roles, coordinator, tls }: ServeConfig): readonly Rule[] {
  if (!outbox) return [];
  const needsLogin = (coordinator || undefined)?.jaas ?? (roles && !tls?.clientCertificates);
  return [
    [
      outbox.name === undefined,
      'outbox',
      'Set outbox.name, such as "shop". All relays of one table use the same name.',
    ],
    [
      outbox.database === undefined,
      'outbox',
      'Set outbox.database or REEVE_OUTBOX_DATABASE to a PostgreSQL or MySQL URL.',
    ],
    ...(['poll', 'lateAfter'] as const).map(
      (key): Rule => [
        outbox[key] && parseDuration(outbox[key]) === 0,
        ['outbox', key],
        `outbox.${key} must be longer than 0.`,
      ],
    ),
    [
      needsLogin && !(outbox.auth ?? (web || undefined)?.auth ?? auth),
      'outbox',
      'The cluster would reject the relay. Set outbox.auth to credentials with the submitter role.',
    ],
  ];
}

function checkTaskRunners(config: ServeConfig): readonly Rule[] {
  const { files = [], commands, slots, concurrency } = config.handlers || {};
  const { user = config.user, keepWorkers, stopWorkers, finishOnce, listen, listenCert } = config.agent || {};
  const { dataDir, agentDir } = locateData(config);
  return [
    [
      config.handlers && files.length === 0 && !commands,
      'handlers',
      'The worker has nothing to run. Set handlers.files.',
    ],
    [slots && concurrency, 'handlers.concurrency', 'handlers.concurrency replaces handlers.slots. Remove one.'],
    [
      keepWorkers && (stopWorkers ?? finishOnce),
      'agent.keepWorkers',
      'With agent.keepWorkers, no worker is stopped. Remove stopWorkers and finishOnce.',
    ],
    [
      config.tls &&
        !config.plain &&
        user !== config.user &&
        !listenCert &&
        !isLoopback(listen ?? locateCoordinator(config).host),
      'agent.user',
      'An agent with its own user needs its own certificate, or releases and logs would be sent unencrypted. Set agent.listenCert; "reeve init DIRECTORY --update --hosts …" issues one. On a trusted network, set "plain: true".',
    ],
    [
      user !== config.user && !relative(dataDir, agentDir).startsWith('..'),
      'agent.user',
      'An agent with its own user must not reach "dataDir". Set agent.dataDir to a directory outside it.',
    ],
  ];
}

/** Validates the zoo.cfg keys. That loads the coordinator's code, so it is done only if the user has written some. */
export async function findZooCfgProblems(config: ServeConfig): Promise<readonly Problem[]> {
  const { settings, config: file } = config.coordinator || {};
  if (settings === undefined && file === undefined) return [];
  const { parseConfigText, readConfiguredFiles, requireClosed } = await import('@reeve/coordinator');
  if (file !== undefined) return readConfiguredFiles(file).then(() => []);
  const toProblem = (key: string, message: string) => ({ path: ['coordinator', 'settings', key], message });
  try {
    const { config: parsed, warnings } = parseConfigText(generateZooCfg(config, memoryLimitBytes()));
    requireClosed(parsed);
    const unknown = warnings.filter(({ message }) => message.startsWith('unknown key'));
    return unknown.map(({ key, message }) =>
      toProblem(key, `coordinator.settings: ${message.replace(', ignored', '')}`),
    );
  } catch (error) {
    if (codeOf(error) === 'access_open') {
      return [{ path: ['coordinator'], message: `${messageOf(error)} In this file, that is "allowAnonymous: true".` }];
    }
    if (!(error instanceof CodedError) || error.code !== 'config_invalid') throw error;
    const problems = error.facts.problems as readonly { readonly key: string; readonly allowed: string }[];
    return problems.map(({ key, allowed }) => toProblem(key, `coordinator.settings.${key}: ${allowed}`));
  }
}
