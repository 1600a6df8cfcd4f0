import { describe, expect, test } from '@jest/globals';
import { parseZooCfg } from '../../src/config/zoo-cfg.ts';

const LEAST = 'dataDir=/data\nclientPort=2181\n';
const configOf = (lines: string) => parseZooCfg(`${LEAST}${lines}`, 'zoo.cfg').config;
const provider = (name: string) => `metricsProvider.className=org.apache.zookeeper.metrics.${name}\n`;

describe('the operations keys of zoo.cfg', () => {
  test('default to an admin server on port 8080, no metrics and no audit log', () => {
    expect(configOf('')).toMatchObject({
      admin: { host: '127.0.0.1', port: 8080, commandUrl: '/commands', idleMs: 30_000 },
      syncWarnMs: 1000,
    });
    expect(configOf('')).toHaveProperty('metrics', undefined);
    expect(configOf('')).toHaveProperty('auditFile', undefined);
  });

  test('can move or disable the admin server', () => {
    const moved = `admin.serverPort=0
admin.serverAddress=127.0.0.1
admin.commandURL=/zk/commands
admin.idleTimeout=500`;
    expect(configOf(moved).admin).toEqual({ host: '127.0.0.1', port: 0, commandUrl: '/zk/commands', idleMs: 500 });
    expect(configOf('admin.enableServer=false').admin).toBeUndefined();
  });

  test('enable Prometheus metrics, on port 7000 by default', () => {
    const prometheus = provider('prometheus.PrometheusMetricsProvider');
    expect(configOf(prometheus).metrics).toEqual({ host: '127.0.0.1', port: 7000, ofProcess: 'exported' });
    expect(configOf(`${prometheus}allowAnonymous=true`)).toMatchObject({
      metrics: { host: '*' },
      admin: { host: '*' },
    });
    const placed = `${prometheus}metricsProvider.httpHost=127.0.0.1
metricsProvider.httpPort=7001
metricsProvider.exportJvmInfo=false`;
    expect(configOf(placed).metrics).toEqual({ host: '127.0.0.1', port: 7001, ofProcess: 'left_out' });
    expect(configOf(provider('impl.DefaultMetricsProvider')).metrics).toBeUndefined();
  });

  test('put the audit log in the log directory by default', () => {
    expect(configOf('audit.enable=true').auditFile).toBe('/data/audit.log');
    expect(configOf('dataLogDir=/log\naudit.enable=true').auditFile).toBe('/log/audit.log');
    expect(configOf('audit.enable=true\naudit.file=-').auditFile).toBe('-');
    expect(configOf('audit.enable=false\naudit.file=/a').auditFile).toBeUndefined();
  });

  test('raise snapRetainCount to 3 with a warning', () => {
    const { config, warnings } = parseZooCfg(`${LEAST}autopurge.snapRetainCount=1`, 'zoo.cfg');
    expect(config.snapshotsKept).toBe(3);
    const message = 'raised to the minimum of 3 snapshots';
    expect(warnings).toEqual([{ key: 'autopurge.snapRetainCount', line: 3, message }]);
    expect(configOf('autopurge.snapRetainCount=0\nautopurge.purgeInterval=0').snapshotsKept).toBe('all');
  });

  test('keep the initial configuration with secrets redacted', () => {
    const text = `DigestAuthenticationProvider.superDigest=super:abc=\nssl.keyStore.password = pw\n# no password here\n`;
    expect(configOf(text).initialConfiguration).toBe(
      `${LEAST}DigestAuthenticationProvider.superDigest=***\nssl.keyStore.password = ***\n# no password here\n`,
    );
  });

  test.each([
    ['admin.serverPort=70000', 'must be an integer, from 0 to 65535'],
    ['admin.commandURL=commands', 'must be a path such as /commands'],
    ['admin.forceHttps=true', 'must be false: the admin server does not support HTTPS'],
    ['admin.enableServer=maybe', 'must be true or false'],
    ['metricsProvider.className=com.example.Mine', 'must be one of org.apache.zookeeper.metrics.prometheus'],
  ])('reject %s and describe the valid values', (line, allowed) => {
    expect(() => configOf(line)).toThrow(`zoo.cfg, line 3: ${line}: ${allowed}`);
  });
});
