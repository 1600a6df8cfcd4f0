import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PLANS = fileURLToPath(new URL('plans', import.meta.url));

export const PLAN_NAMES: readonly string[] = readdirSync(PLANS);

export function toPlanArguments(names: readonly string[]): readonly string[] {
  return names.flatMap((name) => ['--plan', join(PLANS, name)]);
}
