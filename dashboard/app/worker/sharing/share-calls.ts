/** Translates between the pages and the chart's `share`, `shares`, `lengthenShare` and `revoke`. Ids are hex. */
import { equalBytes, toHex } from '#crypto';
import { ClientError, type GivenShare, type ShareInit, type ShareState, type ShareTerms } from '#client/sdk';
import { purposeOf, studyPurpose } from '#client/clinical';
import { parseHexId, type Directory } from '../directory.ts';
import { chartOf, type ChartAccess } from '../record/chart-access.ts';
import { requestedStudy } from './study-request.ts';

/** What the share form submits; see `ShareInit`. */
export interface ShareInput {
  delegate: string;
  categories: string[];
  /** Absent in a running treatment share of the whole history. */
  months?: string[];
  mayTreat?: boolean;
  includeEarlier?: boolean;
  includeCurrent?: boolean;
  includeNew?: boolean;
  purpose: string;
  expiresAtMs: number;
  message: string;
  request?: string;
  /** See `FormInput.submission`. */
  submission?: string;
}

/** A share in the list of a patient or of its issuer. Its terms are empty where they are unknown. */
export interface ShareRow extends ShareTerms {
  id: string;
  issuer: string;
  delegate: string;
  delegateName: string;
  createdMs: number;
  expiresAtMs: number;
  state: ShareState;
  includesNew: boolean;
  mayTreat: boolean;
  isWholeHistory: boolean;
  mayLengthen: boolean;
  /** The original share, if this one extends it. */
  lengthens?: string;
}

export async function giveShare(
  chart: ChartAccess,
  input: ShareInput,
): Promise<{ grant: string; height: number }> {
  const { grant, height } = await chartOf(chart).share(await toShareInit(chart, input), chart.options);
  return { grant: toHex(grant), height };
}

export interface LengthenInput extends Pick<ShareInput, 'expiresAtMs' | 'submission'> {
  grant: string;
}

export async function lengthenShare(
  chart: ChartAccess,
  { grant, expiresAtMs, submission }: LengthenInput,
): Promise<{ height: number }> {
  const init = { grant: parseHexId(grant), expiresAtMs, key: submission };
  const { height } = await chartOf(chart).lengthenShare(init, chart.options);
  return { height };
}

export async function toShareInit({ client, options }: ChartAccess, input: ShareInput): Promise<ShareInit> {
  const { delegate, purpose, message, request, submission, ...scope } = input;
  // The researcher's pages list and export a share under the study that its purpose names.
  const study =
    purpose === 'HRESCH' && request !== undefined ? await requestedStudy(client, request, options) : null;
  return {
    includeNew: false,
    ...scope,
    key: submission,
    delegate: parseHexId(delegate),
    purpose: study === null ? purpose : studyPurpose(study),
    letter: { message: message.trim() },
    ...(request !== undefined && { request: parseHexId(request) }),
  };
}

export function shareRow(share: GivenShare, who: Directory, reader: Uint8Array): ShareRow {
  const { expiresAtMs, state, includesNew, mayTreat, isWholeHistory } = share;
  const terms = share.terms ?? { categories: [], scope: [], isExact: false, purpose: '' };
  const purpose = purposeOf(terms.purpose)?.code ?? terms.purpose;
  const isStudy = purpose === 'HRESCH' || who(share.delegate).role === 'researcher';
  return {
    ...terms,
    purpose,
    id: toHex(share.grant),
    issuer: toHex(share.issuer),
    delegate: toHex(share.delegate),
    delegateName: who(share.delegate).name,
    createdMs: share.timeMs,
    expiresAtMs,
    state,
    includesNew,
    mayTreat,
    isWholeHistory,
    mayLengthen: state === 'running' && terms.isExact && !isStudy && equalBytes(share.issuer, reader),
    ...(share.lengthens && { lengthens: share.lengthens }),
  };
}

export interface RevokeInput {
  grant: string;
  /** The delegate's other shares that the user chose to stop too. */
  others?: readonly string[];
}

/** The named share goes last, so that its row stays on the page until all have ended. */
export async function revokeShares(
  chart: ChartAccess,
  { grant, others = [] }: RevokeInput,
): Promise<{ height: number }> {
  for (const other of others) await revokeShare(chart, other);
  return await revokeShare(chart, grant);
}

/** Succeeds too if the share has ended before, as it has when a lost answer makes the user try again. */
async function revokeShare(chart: ChartAccess, grant: string): Promise<{ height: number }> {
  const { height } = await chartOf(chart)
    .revoke(parseHexId(grant), chart.options)
    .catch(async (error: unknown) => {
      if (!(error instanceof ClientError) || error.reason !== 'grant-revoked') throw error;
      const grants = await chart.client.sharing.grantsOf(chart.patient, chart.options);
      return { height: grants.find(({ id }) => toHex(id) === grant)?.revokedHeight ?? 0 };
    });
  return { height };
}
