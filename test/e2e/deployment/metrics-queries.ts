/** A metric that a query uses, and the labels that it needs. */
export interface AskedMetric {
  readonly metric: string;
  readonly labels: readonly string[];
}

/** PromQL keywords that look like metric names. */
const KEYWORDS = new Set(['and', 'or', 'unless', 'offset', 'bool', 'inf', 'nan']);
const NAME = /[a-zA-Z_:][\w:]*/;
/** Labels that Prometheus adds when it scrapes, or `reeve serve` when it merges. */
const SCRAPE_LABELS = new Set(['instance', 'job', 'reeve_component']);

/** Extracts the metrics and labels of a PromQL query. Labels in `by` and `on` are required of all metrics of their alternative. */
export function metricsIn(query: string): readonly AskedMetric[] {
  const isOutermost = (at: number) => query.slice(0, at).split('(').length === query.slice(0, at).split(')').length;
  const cuts = [...query.matchAll(/ or (?!on\b|ignoring\b)/g)].map(({ index }) => index).filter(isOutermost);
  return [0, ...cuts].flatMap((from, at) => metricsInAlternative(query.slice(from, cuts[at])));
}

function metricsInAlternative(query: string): readonly AskedMetric[] {
  const plain = query.replace(/"(\\.|[^"\\])*"/g, '""').replace(/\[[^\]]*\]/g, '');
  const grouped: string[] = [];
  const bare = plain.replace(/\b(by|on|ignoring|without|group_left|group_right)\s*\(([^)]*)\)/g, (_, word, names) => {
    if (word === 'by' || word === 'on') grouped.push(...namesIn(names));
    return ' ';
  });
  const asked = new RegExp(`(?<![\\w.$])(${NAME.source})\\s*(\\{([^}]*)\\})?(?!\\s*\\()(?![\\w:])`, 'g');
  return [...bare.matchAll(asked)].flatMap(([, metric = '', , matchers = '']) => {
    if (KEYWORDS.has(metric.toLowerCase())) return [];
    const labels = [...grouped, ...matchers.split(',').map((one) => NAME.exec(one)?.[0] ?? '')];
    return [{ metric, labels: [...new Set(labels)].filter((name) => name !== '' && !SCRAPE_LABELS.has(name)) }];
  });
}

function namesIn(list: string): readonly string[] {
  return list.split(',').map((name) => name.trim());
}

/** Extracts the labels of each metric from Prometheus exposition texts. */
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
