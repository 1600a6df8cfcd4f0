import { zooKeeperCommand } from './apache-zookeeper.ts';
import { type Ensemble, type EnsembleOptions, startEnsemble } from './ensemble.ts';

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
