/**
 * Moves generated charts in with `phr import --team` on four real nodes, kills the command twice, and checks that
 * nothing is doubled and that another clinic finds everybody by name. The argument is the number of charts.
 *
 * More than 200 charts would wait for the hourly limit on duplicate checks, so it is lifted for these nodes.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { sleep } from '#base';
import { recoveryCodeOf, toHex } from '#crypto';
import { HourlyRateLimit } from '../../../node/services/hourly-rate-limit.ts';
import { BULK_CHECKS_PER_HOUR } from '../../../node/services/identity-oracle.ts';
import { foundTeam } from '../../../scripts/devnet/found-team.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { FourNodes, NODE_NAMES } from '../../e2e/support/four-nodes.ts';
import { chartAt, identityAt, writeBundle } from '../../unit/cli/practice-export.ts';

const CHARTS = Number(process.argv[2] ?? 200);
const SEARCHES_PER_DOCTOR = 20;
const PHR = join(import.meta.dirname, '../../../cli/main.ts');

if (CHARTS > 200) {
  HourlyRateLimit.prototype.take = () => true;
  const hours = Math.ceil(CHARTS / BULK_CHECKS_PER_HOUR) - 1;
  console.log(`The hourly limit is lifted. With it, the last round would begin after ${hours} hours.`);
}

const nodes = await FourNodes.open('move-in', 25_600);
const cwd = join(nodes.dataDir, '..');
for (const name of NODE_NAMES) await nodes.administrators(name)[0].identities.ensureKey();
const doctor = await nodes.admit('doctor', 'doctor', 'north');
const partner = await nodes.admit('partner', 'doctor', 'north');
const team = await foundTeam('Practice', nodes.administrators('north'), [doctor, partner], {});
await doctor.account.addRecoveryCode();
writeFileSync(join(cwd, 'code'), recoveryCodeOf(doctor.keys.root), { mode: 0o600 });
for (let i = 0; i < CHARTS; i++) writeBundle(join(cwd, 'export', `${i}.json`), chartAt(i));

/** The processor seconds of the nodes, which run in this process, and of the commands that have ended. */
function cpuSeconds(): { nodes: number; phr: number } {
  const ticks = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ').slice(11, 15).map(Number);
  return { nodes: (ticks[0]! + ticks[1]!) / 100, phr: (ticks[2]! + ticks[3]!) / 100 };
}

/** Runs the command, and kills it once so many enrolments have begun in this run. */
async function run(label: string, killAfter = Infinity): Promise<string> {
  const signIn = ['--node', nodes.plan.nodes[0]!.apiUrl, '--genesis', genesisFile(nodes.dataDir)];
  const words = ['import', '--team', 'Practice', 'export', ...signIn, '--recovery-code-file', 'code'];
  const [before, startMs, height] = [cpuSeconds(), performance.now(), nodes.status('north')!.height];
  const env = { ...process.env, XDG_STATE_HOME: join(cwd, 'state') };
  const child = spawn(process.execPath, [PHR, ...words], { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
  const ended = Promise.all([text(child.stdout), once(child, 'exit')]);
  const state = join(cwd, 'export', '.move-in.phr-checkpoint');
  const begun = (): number =>
    existsSync(state) ? readFileSync(state, 'utf8').split('cardRoot').length - 1 : 0;
  if (killAfter < Infinity) {
    while (child.exitCode === null && begun() < killAfter) await sleep(50);
    // Let the kill fall within the enrolment.
    await sleep(150);
    child.kill('SIGKILL');
  }
  const [out] = await ended;
  const after = cpuSeconds();
  const blocks = nodes.status('north')!.height - height;
  const seconds = {
    wall: (performance.now() - startMs) / 1000,
    nodes: after.nodes - before.nodes,
    phr: after.phr - before.phr,
  };
  console.log(label, JSON.stringify({ exit: child.exitCode, blocks, ...seconds }), out);
  assert.equal(child.exitCode, killAfter < Infinity ? null : 0);
  return out;
}

try {
  await run('killed', Math.ceil(CHARTS / 10));
  await run('killed again', Math.ceil(CHARTS / 2));
  await run('finished');
  assert.match(await run('repeated'), new RegExp(`${CHARTS} stored earlier`));

  const { entries, missing } = await partner.roster.list(team);
  assert.deepEqual([entries.length, missing.length], [CHARTS, 0]);
  let searcher = partner;
  for (let i = 0; i < CHARTS; i++) {
    if (i % SEARCHES_PER_DOCTOR === 0) searcher = await nodes.admit(`searcher ${i}`, 'doctor', 'east');
    const { patient } = entries.find(({ number }) => number === `P-${i}`)!;
    const { matches } = await searcher.identities.find(identityAt(i));
    assert.deepEqual(
      matches.map(({ person }) => toHex(person)),
      [toHex(patient)],
    );
    // The chart's four records, and the Patient of her enrolment.
    assert.equal((await doctor.chart({ patient }).search()).entries.length, 5);
  }
  console.log(`East found each of ${CHARTS} patients once, and no record is doubled.`);
} finally {
  await nodes.close(false);
}
