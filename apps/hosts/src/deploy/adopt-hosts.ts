import { refusal } from '@reeve/command/cli-error';
import { APPLIED_FILE } from '../rotate-secrets.ts';
import { type SeparateHost, translateUnits } from '../separate-units.ts';
import { addServeFiles, HISTORY_DIR, type ServeChoices, usesServe } from '../serve-files.ts';
import { updateCluster } from '../update-cluster.ts';
import type { Deployment } from './deployment.ts';
import { checksum, ETC, inspectionScript, parseHostState } from './host-state.ts';

/** On hosts with separate units, operators added their database URL to this file by hand. */
const HISTORY_ENV = 'history.env';
const PATHS = { dataDir: '/var/lib/reeve', logDir: '/var/lib/reeve', historyDir: HISTORY_DIR };

/** Adds the files of `reeve.service` to the directory, to match the separate units that run now. No host changes. @throws CliError */
export async function adoptHosts(deployment: Deployment, choices: Omit<ServeChoices, 'settingsOf'>): Promise<void> {
  const { directory } = deployment.options;
  const before = deployment.files;
  if (usesServe(before)) throw refusal(`${directory} has the files for reeve.service`, 'Run "reeve cluster apply".');
  const files = new Map(before);
  const hosts = new Map<string, SeparateHost>();
  for (const address of deployment.addresses) {
    const state = parseHostState(await deployment.run({ address }, inspectionScript(PATHS)));
    if (!state.separateUnits.includes('reeve-coordinator')) {
      throw refusal(`${address} does not run reeve-coordinator`, 'Start it, or remove the member first.');
    }
    const differs = (name: string, sum: string) => ![undefined, sum].includes(sumOf(before.get(`${address}/${name}`)));
    const edited = [...state.files].flatMap(([name, sum]) => (name !== HISTORY_ENV && differs(name, sum) ? name : []));
    if (edited.length > 0) {
      const advice = 'Copy the right version of each file to the other side first.';
      throw refusal(`${ETC} on ${address} and ${directory}/${address} differ in ${edited.join(', ')}`, advice);
    }
    if (state.files.has(HISTORY_ENV)) {
      const script = { purpose: `read ${HISTORY_ENV}`, lines: `cat ${ETC}/${HISTORY_ENV}` };
      files.set(`${address}/${HISTORY_ENV}`, await deployment.run({ address }, script));
    }
    hosts.set(address, { address, ...state });
  }
  const current = await updateCluster(files, deployment.addresses);
  const settingsOf = (address: string) => translateUnits(current, hosts.get(address) as SeparateHost);
  await deployment.save(new Map(addServeFiles(current, { ...choices, settingsOf })).set(APPLIED_FILE, ''));
  for (const { address, separateUnits } of hosts.values()) {
    await deployment.report(
      address,
      'adopted',
      `wrote ${directory}/${address}/reeve.yaml for ${separateUnits.join(', ')}`,
    );
  }
  deployment.operator.output.note(`Review the files, and run "reeve cluster apply ${directory} --upgrade".`);
}

function sumOf(text: string | undefined): string | undefined {
  return text === undefined ? undefined : checksum(text);
}
