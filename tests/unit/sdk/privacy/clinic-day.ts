import { utf8 } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import type { PhrClient, SearchResult, UploadRecord } from '#client/sdk';
import { NOVEMBER, openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';
import { extractFeatures, observeClient, type ObservedRequest } from './distinguisher.ts';

export const HIV = 'snomed:86406008';
export const DIABETES = 'snomed:44054006';
const YEAR_MS = 365 * 24 * 3_600_000;

/** A record whose length does not depend on its subject. */
export const recordAbout = (
  word: string,
  category = 'condition',
  month = NOVEMBER,
  length = 200,
): UploadRecord => ({
  resource: utf8(`{"resourceType":"Basic","code":"${word.padEnd(length)}"}`),
  category,
  month,
  keywords: [word],
});

export interface DayOptions {
  readonly matching?: 'device' | 'questions';
  /** Whether the searcher opens the hits. Opening a hit is visible to the node, as documented. */
  readonly opens?: boolean;
  readonly isTimed?: boolean;
  /** An extra delay for this word, which simulates a timing leak that our client does not have. */
  readonly slowerMs?: number;
}

/** A clinic whose people all use one node: a doctor with two patients, one of whom shares with a doctor elsewhere. */
export class ClinicDays {
  readonly clinic: Clinic;
  readonly #other: PhrClient;
  readonly #grant: Uint8Array;

  private constructor(clinic: Clinic, other: PhrClient, grant: Uint8Array) {
    this.clinic = clinic;
    this.#other = other;
    this.#grant = grant;
  }

  static async open(): Promise<ClinicDays> {
    const clinic = await openClinic();
    const { network, maria, alice, bob, administrators } = clinic;
    const other = await registerAndApprove(network, 'noah', 'patient');
    await administrators[0]?.care.assign(other.keys.id, alice.keys.id);
    await other.care.acceptAssignment(alice.keys.id);
    for (const { records, keys } of [maria, other])
      await records.upload({
        patient: keys.id,
        records: [HIV, DIABETES, HIV, DIABETES].map((word) => recordAbout(word)),
      });
    const { grant } = await maria.sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['condition'],
      months: [NOVEMBER],
      expiresAtMs: network.timeMs + YEAR_MS,
      purpose: 'TREAT',
    });
    return new ClinicDays(clinic, other, grant);
  }

  /**
   * Everybody signs in, checks what is new and searches for this word. Returns every feature that the node
   * can observe.
   */
  async searching(
    word: string,
    { matching = 'device', opens = false, isTimed = false, slowerMs = 0 }: DayOptions = {},
  ): Promise<string[]> {
    const { network, maria, alice, bob } = this.clinic;
    const seen: ObservedRequest[] = [];
    const signIn = ({ keys }: PhrClient): PhrClient =>
      observeClient(network, keys, { matching }, seen).client;
    const all = { categories: CATEGORIES, months: [NOVEMBER] };
    const found: SearchResult[] = [];
    const doctor = signIn(alice);
    for (const { keys } of [maria, this.#other]) {
      await doctor.records.search({ patient: keys.id, ...all, keywords: '*' });
      found.push(await doctor.records.search({ patient: keys.id, ...all, keywords: word }));
      if (slowerMs > 0) await new Promise((resolve) => void setTimeout(resolve, slowerMs));
    }
    if (opens) await doctor.records.openAll(found.flatMap(({ hits }) => hits));
    found.push(await signIn(maria).records.search({ patient: maria.keys.id, ...all, keywords: word }));
    found.push(await signIn(bob).sharing.search({ grant: this.#grant, keywords: word }));
    if (found.some(({ hits }) => hits.length !== 2)) throw new Error('not everything was found');
    return extractFeatures(seen, { isTimed });
  }
}
