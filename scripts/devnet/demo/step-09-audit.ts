import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ActorResult } from '../actor/protocol.ts';
import { genesisFile } from '../prepare.ts';
import { verifyOffline } from './offline-verification.ts';
import { waitForAgreement } from './network-state.ts';
import { assertEqual, assertSameItems, assertThat, idsOf, type DemoStep } from './step.ts';
import { NEW_DOSE, URGENT_RATE } from './step-06-treatment.ts';
import type { DemoContext } from './context.ts';

/** How many single-bit forgeries of the export are tried. */
const FORGERIES = 6;

type AuditLines = ActorResult<'whoHasSeen'>['lines'];

/** Checks who changed and who saw what, and verifies the audit without any node. */
export const auditStep: DemoStep = {
  number: 9,
  title: 'Ove sees what Bob changed and who opened his records, and verifies that list offline.',
  needs: [6, 7, 8],
  async run(demo) {
    const ove = demo.actor('ove');
    await waitForAgreement(demo);
    const news = await assertNews(demo);
    const seen = await ove.call('whoHasSeen', ove.person);
    const readers = assertReaders(demo, seen.lines);

    const file = join(demo.peopleDir, 'audit.export');
    const { bytes } = await ove.call('exportAudit', { patient: ove.person, file });
    const forged = forgeriesOf(file);
    const answer = await verifyOffline({
      genesis: genesisFile(demo.dataDir),
      exports: [file, ...forged],
      probeUrl: demo.plan.nodes[0]?.apiUrl ?? '',
    });
    assertThat(!answer.reachedNetwork, 'a verifier without network access', 'it reached a node');
    const [verified, ...refused] = answer.verdicts;
    assertThat(
      verified?.ok === true,
      'an export that verifies',
      verified?.ok === false ? verified.reason : 'no verdict',
    );
    assertSameItems(
      verified.transactions,
      seen.lines.map(({ transaction }) => transaction),
      'verified lines',
    );
    assertEqual(refused.filter(({ ok }) => !ok).length, FORGERIES, 'forged exports refused');
    return {
      evidence: [
        ...news,
        `His history has ${seen.lines.length} entries up to block ${seen.height}.`,
        readers,
        `Its export of ${bytes} bytes was verified by a process ${answer.isolation}.`,
        `All ${FORGERIES} altered copies were rejected.`,
      ],
    };
  },
};

async function assertNews(demo: DemoContext): Promise<string[]> {
  const bobs = (await demo.actor('ove').call('news')).filter(
    ({ author }) => author === demo.actor('bob').person,
  );
  assertSameItems(
    bobs.map(({ kind }) => kind),
    ['medicine', 'acknowledgement'],
    "Bob's changes",
  );
  for (const { kind, text } of bobs) {
    const expected = kind === 'medicine' ? NEW_DOSE : String(URGENT_RATE);
    assertThat(text.includes(expected), `news that says "${expected}"`, text);
  }
  return bobs.map(({ kind, text }) => `His news shows Bob's ${kind}: "${text}".`);
}

function assertReaders(demo: DemoContext, lines: AuditLines): string {
  const { accesses, opened, heartRates, grant, studyGrant } = demo.results;
  const readings = lines.filter(({ kind }) => kind === 'access.request' || kind === 'access.report');
  const missing = accesses.filter((access) => !readings.some(({ transaction }) => transaction === access));
  assertEqual(missing.length, 0, 'access requests that are missing from the audit log');
  for (const line of readings.filter(({ kind }) => kind === 'access.request')) {
    const expected = line.actor === demo.actor('bob').person ? grant : studyGrant;
    assertEqual(line.grant ?? 'none', expected ?? 'a grant', 'the share of an access request');
  }
  const readers = [
    {
      name: 'Alice',
      actor: demo.actor('alice'),
      records: idsOf(heartRates.filter(({ value }) => value !== URGENT_RATE)),
    },
    { name: 'Bob', actor: demo.actor('bob'), records: opened },
    { name: 'Rita', actor: demo.actor('rita'), records: idsOf(heartRates) },
  ];
  assertSameItems(
    [...new Set(readings.map(({ actor }) => actor))],
    readers.map(({ actor }) => actor.person),
    'people who read his record',
  );
  const counts = readers.map(({ name, actor: { person }, records }) => {
    const named = new Set(readings.filter(({ actor }) => actor === person).flatMap((line) => line.records));
    const unlogged = records.filter((record) => !named.has(record));
    assertEqual(unlogged.length, 0, `records that ${name} opened and that are missing from the audit log`);
    return `${named.size} for ${name}`;
  });
  const sharers = lines.filter(({ kind }) => kind === 'grant.create').map(({ actor }) => actor);
  assertSameItems(sharers, [demo.actor('alice').person, demo.actor('ove').person], 'people who shared');
  return `It names every record that somebody else opened or tried to open: ${counts.join(', ')}.`;
}

/** Copies of the export with one flipped bit each, spread over its length. */
function forgeriesOf(file: string): string[] {
  const original = readFileSync(file);
  return Array.from({ length: FORGERIES }, (_, which) => {
    const forged = Buffer.from(original);
    const at = Math.floor(((which + 0.5) / FORGERIES) * forged.length);
    forged[at] = (forged[at] ?? 0) ^ 1;
    writeFileSync(`${file}.forged-${which}`, forged);
    return `${file}.forged-${which}`;
  });
}
