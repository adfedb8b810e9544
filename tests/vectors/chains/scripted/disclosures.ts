import { RECIPIENT_BOX_BYTES } from '#crypto';
import { addStandardActors, link, person, recordId } from '../../../unit/ledger/consortium.ts';
import type { Recorder } from './recorder.ts';

/** From version 4, an access report can name its recipient. A former doctor can still send a late one. */
export function useDisclosures(chain: Recorder): void {
  addStandardActors(chain);
  const [patient, doctor] = [person('maria').id, person('alice').id];
  const report = (sender: string, accessedAtMs: number | null) =>
    chain.sign(sender, 'access.report', {
      patient,
      records: [recordId('r1')],
      action: 'open',
      disclosure: { recipient: new Uint8Array(RECIPIENT_BOX_BYTES), accessedAtMs },
    });
  chain.must('maria', 'keyring.update', { patient, entries: [{ recipient: doctor, box: link('box') }] });
  chain.expect('ok', report('alice', null));
  chain.must('maria', 'assignment.end', { patient, doctor });
  chain.expect('not-permitted', report('alice', null));
  chain.expect('not-permitted', report('bob', chain.timeMs));
  chain.expect('ok', report('alice', chain.timeMs));
}
