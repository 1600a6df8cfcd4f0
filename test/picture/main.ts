import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { connect } from '@reeve/sdk';
import { reeveCommand } from '@reeve/testkit';
import { chromium, type Page } from 'playwright-core';
import { browserPath } from '../e2e/browser-path.ts';

/** `npm run picture`: runs a durable task in a local cluster, and takes the README's screenshots of its run page. */

const SIZE = { width: 1_280, height: 800 };
const BYTES_MAX = 150_000;
const HANDLERS = fileURLToPath(new URL('../../picture/handlers.mjs', import.meta.url));

const dataDir = mkdtempSync(join(tmpdir(), 'reeve-picture-'));
const local = ['--json', '--port', '0', '--console-port', '0', '--data-dir', dataDir, '--handlers', HANDLERS];
const [program = '', ...words] = reeveCommand(['up', ...local]);
const up = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] });
const [line = ''] = (await once(createInterface({ input: up.stdout }), 'line')) as [string];
const { connect: address, console: link } = JSON.parse(line) as { readonly connect: string; readonly console: string };
const reeve = await connect({ connect: address });
const browser = await chromium.launch({ executablePath: browserPath ?? '', args: ['--disable-gpu'] });
try {
  const { taskId } = await reeve.submit('onboard', { customer: 'acme', plan: 'team' });
  const page = await (await browser.newContext({ viewport: SIZE })).newPage();
  await page.goto(link.replace('/#', `/tasks/${taskId}#`));
  await page.getByRole('heading', { name: /^Waiting for the signal/ }).waitFor();
  await page.getByRole('button', { name: 'Details of billing' }).click();
  await page.getByRole('rowheader', { name: /^Attempt 2/ }).waitFor();
  await page.mouse.move(0, 0);
  for (const colorScheme of ['light', 'dark'] as const) await takePicture(page, colorScheme);
} finally {
  await browser.close();
  await reeve.close();
  up.kill('SIGTERM');
  await once(up, 'exit');
  rmSync(dataDir, { recursive: true, force: true });
}

async function takePicture(page: Page, colorScheme: 'light' | 'dark'): Promise<void> {
  await page.emulateMedia({ colorScheme });
  const path = fileURLToPath(new URL(`../../../docs/images/console-${colorScheme}.png`, import.meta.url));
  await page.screenshot({ path });
  const { size } = statSync(path);
  if (size > BYTES_MAX) throw new RangeError(`${path} is ${size} bytes; the limit is ${BYTES_MAX}`);
  process.stdout.write(`${path}: ${size} bytes\n`);
}
