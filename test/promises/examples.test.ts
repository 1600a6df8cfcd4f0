import { describeExamples } from './released-examples.ts';
import { EARLY_RELEASES, releases } from './releases.ts';

describeExamples(releases.filter(({ release }) => !EARLY_RELEASES.includes(release)));
