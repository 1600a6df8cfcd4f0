import { expect, test } from '@jest/globals';
import type { Overview, Problem, TaskGroups } from '@reeve/console/answers';
import { eventuallyPasses } from '@reeve/testkit';
import { startConsole } from '../console-stage.ts';
import { FleetStage } from '../fleets/fleet-stage.ts';

test('the CLI, its check and the console report the same problems for one cluster', async () => {
  const stage = await FleetStage.open([]);
  const submit = (handler: string, length: number) =>
    stage.reeve.submitAll(Array.from({ length }, () => ({ handler, payload: null, queue: 'mail' })));
  await Promise.all([submit('send', 30), submit('bounce', 10), stage.reeve.submit('send', null, { delay: '1h' })]);
  const it = await startConsole(stage.coordinator.address);
  await stage.apply({ fleet: 'images', commands: true }, '--no-wait').exited;
  const readProblems = async () => (await it.ask<Overview>('/overview')).problems;
  const codes = ['no_workers', 'fleet_failing', 'cannot_start'];
  await eventuallyPasses(async () => expect((await readProblems()).map(({ code }) => code)).toEqual(codes), 30_000);
  const problems = await readProblems();
  const [status, text, check] = await Promise.all(
    [['--json'], [], ['--check', '--json']].map((flags) => stage.run('status', ...flags)),
  );
  const messages = problems.map(({ message }) => message);
  const withoutTime = ({ since: _, ...problem }: Problem) => problem;
  expect(JSON.parse(status?.stdout ?? '').problems.map(withoutTime)).toEqual(problems.map(withoutTime));
  expect([check?.exit.code, JSON.parse(check?.stdout ?? '').problems]).toEqual([2, messages]);
  for (const message of messages) expect(text?.stdout).toContain(message);

  const { tasks, filter = {} } = problems.at(-1) ?? {};
  const query = Object.entries(filter).flatMap(([name, values]) => [values].flat().map((value) => [name, value]));
  const selected = await it.ask<TaskGroups>(`/tasks/groups?${new URLSearchParams(query)}`);
  expect([tasks, selected.tasks]).toEqual([40, 40]);
});
