// Summarises the steps of .ci/run. A step that failed without a failed test counts as one failure.
import { relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { hasFailed, readSteps } from './results.mjs';

/** These steps run Jest, so a missing report is a failure. */
const JEST_STEPS = ['test', 'integration', 'package'];
const SLOWEST_SHOWN = 10;

const steps = readSteps(process.argv[2] ?? '.ci/out');
const reruns = new Map(steps.find(({ name }) => name === 'rerun')?.files?.map((file) => [file.name, file]));
const notes = [];
let passed = 0;
let failed = 0;

for (const { name, code, seconds, files } of steps.filter((step) => step.name !== 'rerun')) {
  const finalResults = (files ?? []).map((file) => reruns.get(file.name) ?? file);
  const failures = finalResults.filter(hasFailed).flatMap(describeFailures);
  const flaky = (files ?? []).filter((file, i) => hasFailed(file) && !hasFailed(finalResults[i]));
  notes.push(...flaky.flatMap(describeFailures).map((text) => `flaky (passed when run alone): ${text}`));
  notes.push(...failures.map((text) => `failed: ${text}`));
  const hasOtherFailure = code === 0 ? JEST_STEPS.includes(name) && files === undefined : !files?.some(hasFailed);
  const count = (status) =>
    finalResults.flatMap((file) => file.assertionResults).filter((t) => t.status === status).length;
  passed += count('passed');
  failed += failures.length + Number(hasOtherFailure);
  const counts = files ? `, ${count('passed')} passed, ${failures.length} failed, ${count('pending')} skipped` : '';
  console.log(`${name}: ${code === 0 ? 'ok' : `exit code ${code}`}, ${seconds} s${counts}`);
}

const durations = steps.flatMap(({ files = [] }) => files.map((file) => [file.name, file.endTime - file.startTime]));
for (const [name, ms] of durations.sort((a, b) => b[1] - a[1]).slice(0, SLOWEST_SHOWN)) {
  console.log(`slow: ${relative('.', name)}, ${Math.round(ms / 1_000)} s`);
}
for (const note of notes) console.log(note);
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

/** Returns one line per failed test, or one for the file if it failed outside any test. */
function describeFailures({ name, message, assertionResults }) {
  const file = relative('.', name);
  const tests = assertionResults.filter(hasFailed);
  if (tests.length === 0) return [`${file}: ${excerpt(message)}`];
  return tests.map(({ fullName, failureMessages }) => `${file}: ${fullName}: ${excerpt(failureMessages.join('\n'))}`);
}

/** Returns the start of a message on one line, without colours. */
function excerpt(message) {
  return stripVTControlCharacters(message).replaceAll(/\s+/g, ' ').slice(0, 400);
}
