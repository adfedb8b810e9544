/** Checks what a copy says about its original. The ledger proves the author and time, but cannot compare the contents. */
import * as z from 'zod/mini';
import { equalBytes, fromHex, toHex } from '#crypto';
import { readPerson, readRecord, survivorsOf } from '#consensus/ledger';
import { isClinicianKind, type Origin } from '#client/clinical';
import { authorKindOf } from '../store/versions.ts';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import type { OpenedRecord } from '../store/open-record.ts';
import { originalOf } from '../store/refiled.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

const idSchema = z.string().check(z.regex(/^[0-9a-f]{64}$/));
const claimSchema = z.object({
  id: idSchema,
  record: idSchema,
  patient: idSchema,
  writer: idSchema,
  isImported: z.boolean(),
  isOpen: z.boolean(),
});

/**
 * Undefined unless a clinician signed this very record as the copy of one in another chart. A correction inherits its
 * predecessor's origin, but has another id. The original's author counts only while that chart is a duplicate of this one.
 */
export async function verifyCopy(
  state: StateReader,
  { hit, writerRole }: Pick<OpenedRecord, 'hit' | 'writerRole'>,
  stored: unknown,
  options: CallOptions,
): Promise<Origin['copy']> {
  const claim = claimSchema.safeParse(stored).data;
  const signed = originalOf(hit);
  const signerRole = signed.writerRole ?? writerRole;
  if (claim?.id !== toHex(signed.recordId) || !signerRole || !isClinicianKind(signerRole)) return undefined;
  // The claim repeats the patient and the writer, so that one request proves everything.
  const [patient, writer] = [fromHex(claim.patient), fromHex(claim.writer)];
  const { original, role, survivors } = await followState(
    state,
    (get) => ({
      original: readRecord(get, fromHex(claim.record)),
      role: readPerson(get, writer)?.role,
      survivors: survivorsOf(get, patient, hit.patient),
    }),
    options,
  );
  if (!original || !role || !equalBytes(original.patient, patient) || !equalBytes(original.writer, writer))
    return undefined;
  if (survivors.some((id) => equalBytes(id, hit.patient)))
    return { ...claim, kind: authorKindOf(original, role), timeMs: original.timeMs };
  if (equalBytes(patient, hit.patient)) return undefined;
  // After a merge is undone, a copy counts as its signer's import. It keeps its label, so that a doctor can find it.
  return {
    ...claim,
    record: claim.id,
    writer: toHex(signed.writer),
    kind: authorKindOf({ patient: hit.patient, writer: signed.writer }, signerRole),
    timeMs: signed.timeMs,
    isImported: true,
    isOpen: false,
  };
}
