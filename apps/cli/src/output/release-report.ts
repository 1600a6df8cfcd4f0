import type { Colors } from '@reeve/command/output/colors';
import { count, withThousands } from '@reeve/command/output/format';
import { plainText } from '@reeve/command/output/terminal-text';
import type { HandlerReport, ReleaseReport, ReleaseSeverity } from '@reeve/durable/release-check/release-report';
import stringWidth from 'string-width';

/** Lists the groups of each handler, with the counts aligned, and ends with the outcome. */
export function formatReleaseReport(report: ReleaseReport, colors: Colors): string {
  const blocks = report.handlers.map((handler) => formatHandler(handler, colors));
  return [...blocks, summarize(report, colors)].join('\n\n');
}

function formatHandler({ handler, groups }: HandlerReport, colors: Colors): string {
  const paints: Record<ReleaseSeverity, (text: string) => string> = {
    ok: (text) => text,
    note: colors.yellow,
    finding: colors.red,
    unchecked: colors.yellow,
  };
  const name = `${toLine(handler)}:`;
  const indent = ' '.repeat(stringWidth(name));
  const width = Math.max(...groups.map((group) => withThousands(group.count).length));
  return groups
    .flatMap((group, at) => {
      const noun = at > 0 ? '' : group.count === 1 ? 'task ' : 'tasks ';
      const text = `${withThousands(group.count).padStart(width)} ${noun}${toLine(group.message)}`;
      const line = `${at === 0 ? colors.bold(name) : indent} ${paints[group.severity](text)}`;
      if (group.severity === 'ok') return [line];
      const ids = `${group.examples.join(', ')}${group.count > group.examples.length ? ', …' : ''}`;
      return [line, `${indent} ${' '.repeat(width)} ${colors.dim(ids)}`];
    })
    .join('\n');
}

function summarize({ outcome, tasks, findings, unchecked, ignored }: ReleaseReport, colors: Colors): string {
  const left = ignored === 0 ? '' : ` Left out: ${count(ignored, 'task')} of plain handlers or outside the selection.`;
  if (outcome === 'passed') return `${colors.green(`No findings in ${count(tasks, 'task')}.`)}${left}`;
  const missed = unchecked === 0 ? '' : ` ${count(unchecked, 'task')} could not be checked.`;
  if (outcome === 'incomplete') return `${colors.yellow(`The check is incomplete.${missed}`)}${left}`;
  return `${colors.red(`Findings in ${withThousands(findings)} of ${count(tasks, 'task')}.`)}${missed}${left}`;
}

/** The names of handlers and steps are the user's text, and must not pass for further lines of the report. */
function toLine(text: string): string {
  return plainText(text).replaceAll('\n', '\\n').replaceAll('\t', '\\t');
}
