import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { endpointOf, Locality, Picker, type PolicyName, policyOf, type ServiceInstance, uriOf } from '@reeve/discovery';
import type { Pairs } from '../../input/pairs.ts';
import { servicesRoot, withSessions } from './sessions.ts';

/** Parsed options of `reeve service resolve`. */
export interface RawResolve {
  readonly policy: PolicyName;
  readonly key?: string;
  readonly prefer?: Pairs;
  readonly count: number;
  readonly uri?: true;
  readonly wait?: number;
}

export async function resolveService(context: Context, service: string, raw: RawResolve): Promise<ExitCode> {
  const { settings, output, signal } = context;
  const policy = preferring(policyOf(choosePolicy(raw)), raw.prefer);
  return withSessions(context, async (sessions) => {
    const picker = new Picker(sessions, { root: servicesRoot(settings), service, policy });
    try {
      await picker.start({ signal });
      const { key, wait: timeoutMs } = raw;
      const first = timeoutMs === undefined ? picker.pick({ key }) : await picker.next({ key, signal, timeoutMs });
      for (const instance of pickSeveral(picker, first, raw)) {
        await output.show(instance, () => (raw.uri === true ? uriOf(instance) : endpointOf(instance)));
      }
      if (first !== undefined) return EXIT_CODES.ok;
      throw picker.noInstanceError();
    } finally {
      await picker.stop();
    }
  });
}

/** `--key` implies the hash policy. */
function choosePolicy({ policy, key }: RawResolve): PolicyName {
  return key === undefined ? policy : 'hash';
}

function preferring(policy: ReturnType<typeof policyOf>, prefer: Pairs = {}) {
  const entries = Object.entries(prefer);
  if (entries.length > 1) throw usageError('--prefer can only be used once', 'Pass the most important label.');
  const [entry] = entries;
  return entry === undefined ? policy : new Locality({ label: entry[0], value: entry[1], near: policy });
}

function pickSeveral(
  picker: Picker,
  first: ServiceInstance | undefined,
  { count, key }: RawResolve,
): ServiceInstance[] {
  const all: ServiceInstance[] = [];
  const exclude = new Set<string>();
  for (let one = first; one !== undefined && all.length < count; one = picker.pick({ key, exclude })) {
    all.push(one);
    exclude.add(one.id);
  }
  return all;
}
