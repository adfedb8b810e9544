import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ROOT } from './planted-tree.ts';

/**
 * What each call that uploads records writes, by file and in order. An archive must not get a derived record, which may
 * quote another institution; see client/sdk/teamwork/archives/derived.ts.
 * - `own`: the writer's own act, or whatever the caller gave.
 * - `keyword`, `refiled`, `merge`, `flagged`: derived, and recognised by a keyword, its nonce, `isMerging` or `isDerived`.
 */
const WRITERS: Readonly<Record<string, string>> = {
  'chart/add-document.ts': 'own',
  'chart/erase/markers.ts': 'keyword',
  'chart/import/run.ts': 'own',
  'chart/set-aside.ts': 'keyword+flagged',
  'chart/studies/consent.ts': 'own',
  'chart/write-once.ts': 'own',
  'client.ts': 'own own own',
  'reading/emergency/deposit/emergency-deposit.ts': 'own+keyword+refiled',
  'reading/emergency/summary-writer.ts': 'keyword',
  'reading/extracts/update-extracts.ts': 'keyword',
  'records/duplicates/flag.ts': 'keyword own',
  'records/files/document-files.ts': 'own',
  'records/files/restore-file.ts': 'own',
  'records/files/upload.ts': 'own',
  'records/patient/owner-resource.ts': 'own+flagged own',
  'records/sharing/grant-issuer.ts': 'own',
  'records/store/idempotent-uploader.ts': 'own',
  'records/store/records.ts': 'own own own own',
  'records/store/resources.ts': 'own',
  'records/store/restate.ts': 'flagged',
  'records/store/withdrawal.ts': 'own+flagged',
  'teamwork/teams/enrolment.ts': 'own',
  'teamwork/merge/carry-care.ts': 'merge',
  'teamwork/merge/copy-record.ts': 'merge',
  'teamwork/merge/writer.ts': 'merge merge merge',
  'teamwork/referrals/actions.ts': 'own own own',
  'writing/alerts/concurrent-limits.ts': 'own',
  'writing/alerts/limits-store.ts': 'own',
  'writing/documents/document-uploader.ts': 'own own',
  'writing/documents/upload-with-extracts.ts': 'own+keyword keyword own',
  'writing/outbox.ts': 'own',
  'writing/repair/repair-run.ts': 'refiled',
};

const SDK = join(ROOT, 'client/sdk');
const UPLOAD = /^(?!\s*(?:\*|\/\/|\/\*)).*\.upload(?:Once)?\(/gm;

it('says of every upload in the SDK whether its records are derived', () => {
  const found = globSync('**/*.ts', { cwd: SDK }).flatMap((file) => {
    const calls = readFileSync(join(SDK, file), 'utf8').match(UPLOAD)?.length;
    return calls ? [[file.replaceAll('\\', '/'), calls]] : [];
  });
  const decided = Object.entries(WRITERS).map(([file, kinds]) => [file, kinds.split(' ').length]);
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries(decided));
});
