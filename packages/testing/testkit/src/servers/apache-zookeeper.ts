import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../network/free-port.ts';
import { thisBuild } from '../reeve-build.ts';
import { TestkitError } from '../testkit-error.ts';
import { type EngineOptions, EngineProcess } from './engine-process.ts';
import { type Ensemble, type EnsembleOptions, startEnsemble } from './ensemble.ts';

/** Where Debian's zookeeper and libzookeeper-java packages put their jars. */
const JARS = '/usr/share/java';
const JAR_NAMES = ['zookeeper', 'zookeeper-jute', 'slf4j-api', 'slf4j-simple', 'metrics-core', 'snappy-java'];
const LIMIT_PROXY = join(thisBuild.directory, 'packages/testing/testkit/src/limit-proxy.ts');
const NETTY = ['buffer', 'codec', 'common', 'handler', 'resolver', 'transport', 'transport-native-epoll'];

/** The additional jars that ZooKeeper's server and client need for TLS. */
export const nettyJars: readonly string[] = [...NETTY, 'transport-native-unix-common'].map((part) => {
  return join(JARS, `netty-${part}.jar`);
});

/** The jars that Apache ZooKeeper's admin server needs. */
export const adminLibraries: readonly string[] = [
  ...['server', 'servlet', 'util', 'util-ajax', 'http', 'io', 'security'].map((name) => `jetty9-${name}`),
  'servlet-api',
  'jackson-databind',
  'jackson-core',
  'jackson-annotations',
];

export interface ApacheZooKeeperOptions extends EngineOptions {
  /** Additional Java system properties, such as `zookeeper.skipACL=yes`. */
  readonly properties?: readonly string[];
  /** Names of additional Debian jars, such as `adminLibraries`. */
  readonly libraries?: readonly string[];
  /** Leaves out the proxy, for a test of the server's own ports or connections. */
  readonly isDirect?: boolean;
}

/**
 * Starts an Apache ZooKeeper that is stopped after the test file. Needs Java and Debian's `libzookeeper-java`. A proxy on
 * its client port applies the limits of newer releases.
 *
 * @throws TestkitError `not_installed`
 */
export async function startApacheZooKeeper(options: ApacheZooKeeperOptions = {}): Promise<EngineProcess> {
  const port = await freePort();
  const serverPort = options.isDirect ? port : await freePort();
  const proxy = options.isDirect ? [] : [process.execPath, LIMIT_PROXY, String(port), String(serverPort)];
  const zookeeper = new EngineProcess({
    name: 'Apache ZooKeeper',
    port,
    options: { ...options, config: [`clientPort=${serverPort}`, ...(options.config ?? [])] },
    command: (configFile) => [...proxy, ...zooKeeperCommand(configFile, options)],
  });
  await zookeeper.start();
  return zookeeper;
}

/**
 * Returns the argv that runs Apache ZooKeeper with this `zoo.cfg`. `ZOOKEEPER_CLASSPATH` selects another release.
 *
 * @throws TestkitError `not_installed`
 */
export function zooKeeperCommand(
  configFile: string,
  { properties: more = [], libraries = [] }: ApacheZooKeeperOptions,
): readonly string[] {
  if (!existsSync(join(JARS, 'zookeeper.jar'))) {
    const message = `${JARS}/zookeeper.jar does not exist. Install Java and libzookeeper-java.`;
    throw new TestkitError({ code: 'not_installed' }, message);
  }
  const jars = [...JAR_NAMES, ...libraries].map((name) => join(JARS, `${name}.jar`));
  const properties = [
    'java.awt.headless=true',
    'java.net.preferIPv4Stack=true',
    'zookeeper.jmx.log4j.disable=true',
    'zookeeper.extendedTypesEnabled=true',
    'znode.container.checkIntervalMs=500',
    // Killing a process loses no written data, so fsync would only slow down other tests.
    'zookeeper.forceSync=no',
    ...more,
  ];
  const flags = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Xshare:auto'];
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
  return [
    'java',
    '-cp',
    [process.env.ZOOKEEPER_CLASSPATH ?? [], jars, nettyJars].flat().join(':'),
    ...flags,
    ...properties.map((name) => `-D${name}`),
    main,
    configFile,
  ];
}

/** Caps the interval between repeated election notifications at one second. The default is one minute. */
const NOTIFICATION_INTERVAL = 'zookeeper.fastleader.maxNotificationInterval=1000';

/**
 * Starts an Apache ZooKeeper ensemble that is stopped after the test file. Needs Java and Debian's `libzookeeper-java`.
 *
 * Members advertise their own `zoo.cfg` address for elections, which would bypass the fault proxies. The configuration
 * therefore uses host names, and each member resolves them from its own hosts file.
 *
 * @throws TestkitError `not_installed`
 */
export async function startApacheEnsemble(options: EnsembleOptions = {}): Promise<Ensemble> {
  const command = (configFile: string, hostsFile: string) =>
    zooKeeperCommand(configFile, { properties: [`jdk.net.hosts.file=${hostsFile}`, NOTIFICATION_INTERVAL] });
  return startEnsemble({ name: 'Apache ZooKeeper', peersBy: 'name', command }, options);
}
