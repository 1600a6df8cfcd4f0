import { test } from '@jest/globals';
import { killDuringWrites } from './kills.ts';

test('100 kills during SQLite writes leave an intact database with every run', () => killDuringWrites(100), 1_200_000);
