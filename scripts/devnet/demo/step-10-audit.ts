import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { genesisFile } from '../prepare.ts';
import { verifyOffline } from './offline-verification.ts';
import { assertEqual, assertSameItems, assertThat, type DemoStep } from './step.ts';
import { requireResult } from './context.ts';

/** How many single-bit forgeries of the export are tried. */
const FORGERIES = 6;

/** Checks who saw what, when and under which grant, and verifies the audit without any node. */
export const auditStep: DemoStep = {
  number: 10,
  title: 'Maria sees who opened her records, and verifies that list offline.',
  needs: [6, 9],
  async run(demo) {
    const [maria, bob, alice] = [demo.actor('maria'), demo.actor('bob'), demo.actor('alice')];
    const grant = requireResult(demo.results.grant, 'the grant');
    const seen = await maria.call('whoHasSeen', maria.person);
    const bobs = seen.lines.filter(({ kind, actor }) => kind === 'access.request' && actor === bob.person);
    assertSameItems(
      bobs.map(({ transaction }) => transaction),
      demo.results.accesses,
      "Bob's accesses, including the forced ones",
    );
    assertThat(
      bobs.every((line) => line.grant === grant && line.records.length > 0),
      'grant and records in each line',
      'a line without',
    );
    const named = new Set(bobs.flatMap(({ records }) => records));
    assertEqual(
      demo.results.opened.filter((record) => !named.has(record)).length,
      0,
      'opened records that are missing from the audit log',
    );
    const kinds = (kind: string, actor: string) =>
      seen.lines.filter((line) => line.kind === kind && line.actor === actor).length;
    assertEqual(kinds('grant.create', alice.person), 1, 'grants by Alice');
    assertEqual(kinds('grant.revoke', maria.person), 2, "revocations by Maria, of Carl's share and of Bob's");
    assertThat(kinds('access.report', alice.person) > 0, 'reports of the records that Alice opened', 0);

    const file = join(demo.peopleDir, 'audit.export');
    const { bytes } = await maria.call('exportAudit', { patient: maria.person, file });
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
        `Her history has ${seen.lines.length} entries up to block ${seen.height}.`,
        `It shows ${bobs.length} requests by Bob for ${named.size} records, and ${kinds('access.report', alice.person)} reports by Alice.`,
        `Its export of ${bytes} bytes was verified by a process ${answer.isolation}.`,
        `All ${FORGERIES} altered copies were rejected.`,
      ],
    };
  },
};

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
