// Summarises the steps of .ci/run. A step that failed without a failed test counts as one failure.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { stripVTControlCharacters } from 'node:util';

/** These steps run tests, so a missing report is a failure. */
const TEST_STEPS = ['test', 'simulation', 'integration', 'python', 'python-compiled', 'package'];
const SLOWEST_SHOWN = 10;

const hasFailed = ({ status }) => status === 'failed';
const steps = readSteps(process.argv[2] ?? '.ci/out');
const notes = [];
let passed = 0;
let failed = 0;

for (const { name, code, seconds, files } of steps) {
  const failures = (files ?? []).filter(hasFailed).flatMap(describeFailures);
  const tests = (files ?? []).flatMap((file) => file.assertionResults);
  const count = (status) => tests.filter((test) => test.status === status).length;
  const isBroken = code !== 0 || (TEST_STEPS.includes(name) && files === undefined);
  passed += count('passed');
  failed += Math.max(failures.length, Number(isBroken));
  notes.push(...failures.map((text) => `failed: ${text}`));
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

/** Reads the steps that .ci/run recorded in `out`. `files` holds Jest's results per test file, if the step wrote any. */
function readSteps(out) {
  const lines = readFileSync(join(out, 'steps'), 'utf8').trim().split('\n');
  return lines.map((line) => {
    const [name, code, seconds] = line.split(' ');
    return { name, code: Number(code), seconds: Number(seconds), files: readReport(join(out, name)) };
  });
}

function readReport(stem) {
  if (existsSync(`${stem}.json`)) return JSON.parse(readFileSync(`${stem}.json`, 'utf8')).testResults;
  return existsSync(`${stem}.xml`) ? parsePytestReport(readFileSync(`${stem}.xml`, 'utf8')) : undefined;
}

/** Converts pytest's JUnit report to Jest's results per file. It escapes `<`, `>` and `"` in texts and attributes. */
function parsePytestReport(xml) {
  const files = new Map();
  for (const text of xml.split('<testcase').slice(1)) {
    const read = (attribute) => new RegExp(` ${attribute}="([^"]*)"`).exec(text)?.[1] ?? '';
    const name = `clients/python/${read('classname').replaceAll('.', '/')}.py`;
    const file = files.get(name) ?? { name, status: 'passed', startTime: 0, endTime: 0, assertionResults: [] };
    const status = /<(failure|error)/.test(text) ? 'failed' : text.includes('<skipped') ? 'pending' : 'passed';
    file.assertionResults.push({ fullName: read('name'), status, failureMessages: [read('message')] });
    file.endTime += 1_000 * Number(read('time'));
    if (status === 'failed') file.status = status;
    files.set(name, file);
  }
  return [...files.values()];
}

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
