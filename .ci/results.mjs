import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Reads the steps that .ci/run recorded in `out`. `files` holds Jest's results per test file, if the step wrote any. */
export function readSteps(out) {
  const lines = readFileSync(join(out, 'steps'), 'utf8').trim().split('\n');
  return lines.map((line) => {
    const [name, code, seconds] = line.split(' ');
    const report = join(out, `${name}.json`);
    const files = existsSync(report) ? JSON.parse(readFileSync(report, 'utf8')).testResults : undefined;
    return { name, code: Number(code), seconds: Number(seconds), files };
  });
}

export const hasFailed = (file) => file.status === 'failed';
