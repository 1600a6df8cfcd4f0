import { beforeAll, describe, expect, test } from '@jest/globals';
import { enginesForForeignClients, IS_THOROUGH, startApacheEnsemble, startReeveEnsemble } from '@reeve/testkit';
import { CASE_DEADLINE_MS, type ForeignCases } from '../foreign-cases.ts';
import type { Served } from '../server-under-test.ts';
import { type CaseGroup, casesOf, compileCases, requireJava, startCaseGroup } from './java.ts';

requireJava();

/** A server, and the groups of cases to run. Each group gets its own server. */
interface Subject {
  readonly name: string;
  readonly chapters: readonly CaseGroup[];
  start(): Promise<Served>;
}

/** Lets a session survive a server restart on a slow machine. */
const lasting = ['maxSessionTimeout=60000'];

const servers = enginesForForeignClients.flatMap(({ name, start }): readonly Subject[] => [
  { name, chapters: ['calm'], start },
  { name, chapters: ['faults'], start: () => start({ config: lasting }) },
]);

const config = ['reconfigEnabled=true', ...lasting];
const apacheEnsemble: Subject = {
  name: 'an Apache ZooKeeper ensemble',
  chapters: ['ensemble'],
  start: () => startApacheEnsemble({ config }),
};
const ensembles: readonly Subject[] = [
  ...(IS_THOROUGH ? [apacheEnsemble] : []),
  { name: 'an ensemble of Reeve', chapters: ['ensemble'], start: () => startReeveEnsemble({ config }) },
  {
    name: 'an ensemble of Reeve',
    chapters: ['calm'],
    start: () => startReeveEnsemble({ observers: 1, faults: 'none' }),
  },
];

describe("ZooKeeper's and Curator's Java clients", () => {
  let classes: string;

  beforeAll(async () => {
    classes = await compileCases();
  }, CASE_DEADLINE_MS);

  describe.each([[servers], [ensembles]])('with', (subjects) => {
    const runs = subjects.flatMap((subject) => subject.chapters.map((chapter) => ({ ...subject, chapter })));
    const running = new Map<(typeof runs)[number], ForeignCases>();

    // The groups run concurrently, because they mostly wait.
    beforeAll(async () => {
      const starting = runs.map(async (run) => {
        running.set(run, await startCaseGroup({ chapter: run.chapter, classes, engine: await run.start() }));
      });
      await Promise.all(starting);
    }, CASE_DEADLINE_MS);

    describe.each(runs)('$name:', (run) => {
      test.each(casesOf(run.chapter))(
        '%s',
        async (title) => expect(await running.get(run)?.outcome(title)).toBe('passed'),
        CASE_DEADLINE_MS,
      );
    });
  });
});
