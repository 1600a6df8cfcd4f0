// Prints the failed test files that .ci/run should run again, one per line.
import { hasFailed, readSteps } from './results.mjs';

/** More failures than this are not caused by load. */
const FILES_MAX = 6;

const failed = readSteps(process.argv[2]).flatMap(({ files = [] }) => files.filter(hasFailed));
if (failed.length <= FILES_MAX) for (const { name } of failed) console.log(name);
