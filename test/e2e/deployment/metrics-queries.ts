/** A metric that a query asks for, and the labels that it must have for that. */
export interface AskedMetric {
  readonly metric: string;
  readonly labels: readonly string[];
}

/** Words of the query language that stand where names of metrics do. */
const WORDS = new Set(['and', 'or', 'unless', 'offset', 'bool', 'inf', 'nan']);
const NAME = /[a-zA-Z_:][\w:]*/;
/** Labels that Prometheus itself gives to what it reads. */
const GIVEN = new Set(['instance', 'job']);

/** The metrics and labels that a query in PromQL names. Labels of `by` and `on` are asked of all its metrics. */
export function metricsIn(query: string): readonly AskedMetric[] {
  const plain = query.replace(/"(\\.|[^"\\])*"/g, '""').replace(/\[[^\]]*\]/g, '');
  const grouped: string[] = [];
  const bare = plain.replace(/\b(by|on|ignoring|without|group_left|group_right)\s*\(([^)]*)\)/g, (_, word, names) => {
    if (word === 'by' || word === 'on') grouped.push(...namesIn(names));
    return ' ';
  });
  const asked = new RegExp(`(?<![\\w.$])(${NAME.source})\\s*(\\{([^}]*)\\})?(?!\\s*\\()(?![\\w:])`, 'g');
  return [...bare.matchAll(asked)].flatMap(([, metric = '', , matchers = '']) => {
    if (WORDS.has(metric.toLowerCase())) return [];
    const labels = [...grouped, ...matchers.split(',').map((one) => NAME.exec(one)?.[0] ?? '')];
    return [{ metric, labels: [...new Set(labels)].filter((name) => name !== '' && !GIVEN.has(name)) }];
  });
}

function namesIn(list: string): readonly string[] {
  return list.split(',').map((name) => name.trim());
}

/** The labels that each metric has in what processes serve to Prometheus, by its name. */
export function labelsIn(texts: readonly string[]): ReadonlyMap<string, ReadonlySet<string>> {
  const found = new Map<string, Set<string>>();
  for (const line of texts.join('\n').split('\n')) {
    const [, metric, labels = ''] = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? \S+$/.exec(line) ?? [];
    if (metric === undefined) continue;
    const known = found.get(metric) ?? new Set();
    for (const [, label = ''] of labels.matchAll(/(\w+)="(?:\\.|[^"\\])*"/g)) known.add(label);
    found.set(metric, known);
  }
  return found;
}
