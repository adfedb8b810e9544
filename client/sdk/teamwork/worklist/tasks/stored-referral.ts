import { fromHex, toHex } from '#crypto';
import type { Referral } from '../../referrals/referrals.ts';

interface Signer {
  readonly id: string;
  readonly name: string | undefined;
}

/** A referral with hex ids, so that it can be stored as JSON. */
export interface StoredReferral extends Omit<Referral, 'patient' | 'team' | 'from' | 'answer'> {
  readonly patient: string;
  readonly team: string;
  readonly from: Signer | null;
  readonly answer: { readonly by: Signer; readonly timeMs: number; readonly reason: string } | null;
}

export const storedReferral = ({ patient, team, from, answer, ...rest }: Referral): StoredReferral => ({
  ...rest,
  patient: toHex(patient),
  team: toHex(team),
  from: from && { ...from, id: toHex(from.id) },
  answer: answer && { ...answer, by: { ...answer.by, id: toHex(answer.by.id) } },
});

export const restoredReferral = ({ patient, team, from, answer, ...rest }: StoredReferral): Referral => ({
  ...rest,
  patient: fromHex(patient),
  team: fromHex(team),
  from: from && { ...from, id: fromHex(from.id) },
  answer: answer && { ...answer, by: { ...answer.by, id: fromHex(answer.by.id) } },
});
