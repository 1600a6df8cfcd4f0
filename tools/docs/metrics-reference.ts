import { listSources } from '../source-files.ts';
import { callArguments, descendants, isNode, type Node, nameOf, parse } from '../syntax.ts';
import { codeList, page, pageHeader, prose, table } from './markdown.ts';
import { literalText } from './source-text.ts';

interface Metric {
  readonly name: string;
  readonly type: string;
  readonly labels: readonly string[];
  readonly help: string;
}

const SECTIONS = [
  {
    title: 'Coordinators',
    source: /^packages\/coordination\/(?!.*ensemble)/,
    introduction: `Metrics that Apache ZooKeeper 3.8 also has use its names, and times are in milliseconds. Summaries have quantiles
over the latest 1,024 values. The \`mntr\` and \`monitor\` admin commands report the same values, and \`srst\` resets the packet and
latency statistics. Heap and garbage collection also appear under \`jvm_*\` names, for existing dashboards.`,
  },
  {
    title: 'Members of an ensemble',
    source: /^packages\/coordination\/.*ensemble/,
    introduction:
      'These summaries have no quantiles. Only the leader reports on followers, learners and proposal sizes.',
  },
  {
    title: 'Masters',
    source: /^apps\/(?:master\/|cli\/.*(?:master|term|tenant)[^/]*$)/,
    introduction: `Only the primary reports on tasks, workers and schedules. It also counts the tasks that it finishes itself in
\`reeve_tasks_finished_total\`. Metrics without a \`namespace\` label cover the master's own namespace. A task is \`ready\` when it waits
for a worker, \`delayed\` when it waits for its time, a signal or a child, and \`held\` or \`limited\` when a concurrency key blocks it.`,
  },
  {
    title: 'Workers',
    source: /^(?:apps\/(?:worker|library|cli\/.*worker)|packages\/scheduling)/,
    introduction: `Commands have the handler \`(command)\`. \`runWorker()\` omits the \`reeve_worker_*\` counter and histograms. The
console reports attempts for HTTP workers. Start delays are accurate only if the submitter's and worker's clocks agree.`,
  },
  { title: 'Console', source: /^apps\/console\//, introduction: '' },
  {
    title: 'History',
    source: /^apps\/history\//,
    introduction: 'Only the elected archiver reports the metrics of namespaces.',
  },
] as const;

const INTRODUCTION = `[Monitoring](../operations/monitoring.md) explains how to scrape these metrics. Servers also export the Prometheus client's
\`process_*\` and \`nodejs_*\` metrics. To bound cardinality, a process labels the first 100 queues and fleets, 200 handlers and 50 error
codes by name, and the rest as \`other\`. The label \`namespace\` is repeated as \`reeve_namespace\`.`;

/** Metric types, by the name of the class or helper function that defines a metric. */
const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^counter$/i, 'counter'],
  [/^gauge$/i, 'gauge'],
  [/histogram$/i, 'histogram'],
  [/^(?:summary|timing)$/i, 'summary'],
];

/** Renders the metrics reference from the definitions in the source. Tests of each server compare it with a real scrape. */
export function metricsReference(): string {
  const files = listSources().filter(({ text }) =>
    /from '(?:@prometheus-io\/client|\.\/monitor-value\.ts)'/.test(text),
  );
  const sections = SECTIONS.flatMap(({ title, source, introduction }) => {
    const rows = files
      .filter(({ path }) => source.test(path))
      .flatMap(({ text }) => findMetrics(text))
      .filter(({ name }) => !name.startsWith('jvm_'))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1))
      .map(({ name, type, labels, help }) => [`\`${name}\``, type, codeList(labels), prose(help)]);
    return [`## ${title}`, introduction, table(['Name', 'Type', 'Labels', 'Description'], rows)];
  });
  return page(pageHeader('Metrics', 'the metric definitions'), INTRODUCTION, ...sections);
}

/** Finds `new Gauge({ name, help, labelNames })`, `new Gauge(helper(name, help, ...labels))` and `gauge(name, …, help)`. */
export function findMetrics(source: string): Metric[] {
  const nodes = descendants(parse(source));
  return nodes.flatMap((node) => {
    if (node.type !== 'CallExpression' && node.type !== 'NewExpression') return [];
    const [, type] = TYPES.find(([pattern]) => pattern.test(nameOf(node.callee) ?? '')) ?? [];
    if (type === undefined) return [];
    const [name, help, ...labels] = definition(node, nodes);
    return name === undefined || help === undefined ? [] : [{ name, type, help, labels }];
  });
}

/** Returns the name, the help text and the labels. */
function definition(call: Node, moduleNodes: readonly Node[]): string[] {
  const [first] = callArguments(call);
  if (first?.type === 'ObjectExpression') return ['name', 'help', 'labelNames'].flatMap((key) => strings(first, key));
  if (first?.type !== 'CallExpression') return callArguments(call).flatMap((argument) => literalText(argument) ?? []);
  const helper = moduleNodes.find((node) => nameOf(node.id ?? node.identifier) === nameOf(first.callee));
  const fixedLabels = helper === undefined ? [] : strings(helper, 'labelNames');
  return definition(first, moduleNodes).toSpliced(2, 0, ...fixedLabels);
}

/** The string literals in the first property named `key` below a node. */
function strings(node: Node, key: string): string[] {
  const value = descendants(node).find((one) => one.type === 'KeyValueProperty' && nameOf(one.key) === key)?.value;
  if (!isNode(value)) return [];
  const text = literalText(value);
  return text === undefined ? descendants(value).flatMap((one) => literalText(one) ?? []) : [text];
}
