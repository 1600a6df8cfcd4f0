import { beforeAll, describe, test } from '@jest/globals';
import { browserPath } from '../../browser.ts';
import { addFleet } from '../fleet-fixture.ts';
import { expectOnce, MISHAPS, type Stage, startStage } from './action-stage.ts';
import { ACTION_ROWS } from './action-table.ts';

let stage: Stage;

(browserPath === undefined ? describe.skip : describe)('every action of the console', () => {
  beforeAll(async () => {
    stage = await startStage();
    await addFleet(stage.connect, '');
  });

  describe.each(Object.entries(ACTION_ROWS))('%s', (_, row) => {
    test.each(MISHAPS)('takes effect once despite %s', (mishap) => expectOnce(stage, row, mishap));
  });
});
