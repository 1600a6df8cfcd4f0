import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { sleep } from '@reeve/base/timers';
import { connect } from '@reeve/sdk';
import { reeveCommand } from '@reeve/testkit';
import { chromium, type Page } from 'playwright-core';
import { browserPath } from '../e2e/browser-path.ts';

/** `npm run picture`: runs a cluster with a few problems, and takes the README's screenshots of its console. */

const SIZE = { width: 1_120, height: 720 };
const BYTES_MAX = 150_000;
/** Long enough for the console to show rates and a growing backlog. */
const RUN_MS = 70_000;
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
  await work();
  const page = await (await browser.newContext({ viewport: SIZE })).newPage();
  await page.goto(link);
  for (const colorScheme of ['light', 'dark'] as const) await takePicture(page, colorScheme);
} finally {
  await browser.close();
  await reeve.close();
  up.kill('SIGTERM');
  await once(up, 'exit');
  rmSync(dataDir, { recursive: true, force: true });
}

async function work(): Promise<void> {
  const until = Date.now() + RUN_MS;
  for (let at = 0; Date.now() < until; at += 1) {
    await reeve.submit('mail', { to: 'ada' });
    for (let more = 0; more < 6; more += 1) await reeve.submit('resize', { file: `${at}.png` });
    if (at % 40 === 0) await reeve.submit('report', { month: at });
    if (at % 60 === 0) await reeve.submit('thumbnail', { file: `${at}.png` }, { queue: 'images' });
    await sleep(100);
  }
}

async function takePicture(page: Page, colorScheme: 'light' | 'dark'): Promise<void> {
  await page.emulateMedia({ colorScheme });
  await page.locator('.problems li').first().waitFor();
  const path = fileURLToPath(new URL(`../../../docs/images/console-${colorScheme}.png`, import.meta.url));
  await page.screenshot({ path });
  const { size } = statSync(path);
  if (size > BYTES_MAX) throw new RangeError(`${path} is ${size} bytes; the limit is ${BYTES_MAX}`);
  process.stdout.write(`${path}: ${size} bytes\n`);
}
