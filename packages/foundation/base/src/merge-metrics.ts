/** The metrics of one process in the Prometheus text format, and the labels that tell them from those of the others. */
export interface MetricsSource {
  readonly labels: Readonly<Record<string, string>>;
  readonly text: string;
}

interface Family {
  readonly comments: Map<string, string>;
  readonly samples: string[];
}

const COMMENT = /^# (HELP|TYPE) (\S+)/;
const SAMPLE = /^([a-zA-Z_:][\w:]*)(?:\{(\}?))?/;

/** Merges metrics into one text. The format allows one `HELP` and `TYPE` per name, followed by all of its samples. */
export function mergeMetrics(sources: readonly MetricsSource[]): string {
  const families = new Map<string, Family>();
  const findFamily = (name: string) => families.getOrInsert(name, { comments: new Map(), samples: [] });
  for (const { labels, text } of sources) {
    const added = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
    let declared: string | undefined;
    for (const line of text.split('\n')) {
      const [, kind, about] = COMMENT.exec(line) ?? [];
      if (kind !== undefined && about !== undefined) {
        declared = about;
        findFamily(about).comments.set(kind, line);
      }
      const [head, name, closing] = SAMPLE.exec(line) ?? [];
      if (head === undefined || name === undefined) continue;
      const labelled = `${name}{${added.join(',')}${closing === '' ? ',' : '}'}${line.slice(head.length)}`;
      // The samples of a histogram or summary have suffixes.
      const family = findFamily(declared !== undefined && name.startsWith(declared) ? declared : name);
      family.samples.push(added.length === 0 ? line : labelled);
    }
  }
  return [...families.values()]
    .map(({ comments, samples }) => `${[...comments.values(), ...samples].join('\n')}\n`)
    .join('');
}

function escapeLabel(value: string): string {
  return value.replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n');
}
