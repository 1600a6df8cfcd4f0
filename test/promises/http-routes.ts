import { join } from 'node:path';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../e2e/fleet.ts';
import { fieldsOf } from './json-outputs.ts';

/** Returns the coordinator's HTTP paths, with the fields of each JSON response. */
export async function httpRoutes(): Promise<ReadonlyMap<string, readonly string[]>> {
  const ports = ['--port', '0', '--admin-port', '0', '--metrics-port', '0'];
  const argv = reeve(
    'coordinator',
    '--json',
    '--allow-anonymous',
    '--data-dir',
    join(temporaryDirectory(), 'data'),
    ...ports,
  );
  const coordinator = await startProcess(argv);
  // The log also contains the port.
  await coordinator.until(() => coordinator.stdout.endsWith('\n'), {
    deadlineMs: 60_000,
    what: 'the coordinator prints its address',
  });
  const facts = JSON.parse(coordinator.stdout) as { adminPort: number; metricsPort: number };
  const admin = `http://127.0.0.1:${facts.adminPort}`;
  const list = await (await fetch(`${admin}/commands`)).text();
  const routes = new Map([
    ['reeve coordinator --json', fieldsOf(facts)],
    ['GET /commands', ['html']],
    ['GET /metrics', metricsIn(await (await fetch(`http://127.0.0.1:${facts.metricsPort}/metrics`)).text())],
  ]);
  for (const [, path = ''] of list.matchAll(/href="([^"]+)"/g)) {
    routes.set(`GET ${path}`, fieldsOf(await (await fetch(`${admin}${path}`)).json()));
  }
  await coordinator.stop();
  return routes;
}

function metricsIn(text: string): readonly string[] {
  return [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, kind]) => `${name}:${kind}`);
}
