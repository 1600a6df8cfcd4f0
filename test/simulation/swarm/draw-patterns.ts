import type { SeededRandom } from '@reeve/simulator';
import { formatPlan, isKeyOf, type Plan, parsePlan } from '../plan.ts';
import type { Setup } from '../setup.ts';
import { OPERATOR_ACTIONS } from './operator.ts';
import { PATTERNS, type Pattern } from './patterns.ts';

const PATTERNS_PER_PLAN = 4;
const INNERMOST_CHOICE = /\{([^{}]*)\}/;

/** Builds a plan from a few patterns, which begin together or one after the other. */
export function drawPatterns(random: SeededRandom, setup: Setup): Plan {
  const drawn = new Set<Pattern>();
  while (drawn.size < PATTERNS_PER_PLAN) drawn.add(random.pick(PATTERNS));
  const gapMs = random.pick([0, 2_000, 3_500]);
  const lines = [formatPlan({ setup, steps: [] })];
  let task = 0;
  for (const [i, { shared = '', plan }] of PATTERNS.filter((pattern) => drawn.has(pattern)).entries()) {
    for (const line of choose(random, plan.replaceAll('$', choose(random, shared))).split('\n')) {
      const [first = '', action = '', ...rest] = line.trim().split(' ');
      if (action === 'submit') task += 1;
      const isOperation = isKeyOf(OPERATOR_ACTIONS, action);
      const target = isOperation ? `c${random.integer(1, setup.clients)}` : '';
      const subject = isOperation && 'task' in OPERATOR_ACTIONS[action].choices ? `task=${task}` : '';
      lines.push(/^\d/.test(first) ? [Number(first) + i * gapMs, target, action, subject, ...rest].join(' ') : line);
    }
  }
  return parsePlan(lines.join('\n'));
}

/** Replaces each `{a|b}` with one of its alternatives. */
export function choose(random: SeededRandom, text: string): string {
  const chosen = text.replace(INNERMOST_CHOICE, (_, choices: string) => random.pick(choices.split('|')));
  return chosen === text ? text : choose(random, chosen);
}
