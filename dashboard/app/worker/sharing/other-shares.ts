/** A person's other shares when one of his is stopped: its extensions, and those that he keeps, such as an older history. */
import { equalBytes, toHex } from '#crypto';
import { withView, type GivenShare } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { callOptions, type WorkerContext } from '../rpc/context.ts';
import type { WriteTarget } from '../record/resolve-access.ts';
import { shareRow, type ShareRow } from './share-calls.ts';

export interface OtherShare extends ShareRow {
  /** A doctor who is no longer in charge can stop only her own shares. */
  canStop: boolean;
  /** Set if this share ends with the stopped one, because one extends the other: the later of their ends. */
  extendedUntilMs?: number;
}

export async function listOtherShares(
  context: WorkerContext,
  input: WriteTarget & { grant: string },
): Promise<OtherShare[]> {
  const [{ client }, options] = [context.signedIn(), withView(callOptions(context))];
  const patient = input.patient ? parseHexId(input.patient) : client.keys.id;
  const grant = parseHexId(input.grant);
  const grants = await client.sharing.currentGrantsOf(patient, options);
  const delegate = grants.find(({ id }) => equalBytes(id, grant))?.delegate;
  // Most recipients have one grant, which the ledger shows without any keys or terms.
  if (delegate && grants.filter((one) => equalBytes(one.delegate, delegate)).length === 1) return [];
  // The named share may have ended since the page listed it.
  const shares = await (delegate
    ? client.sharing.currentShares(patient, options)
    : client.sharing.given(patient, options));
  const named = shares.find(({ parts }) => parts.some(({ id }) => equalBytes(id, grant)));
  if (named === undefined) return [];
  // Withdrawing from a study ends all of its shares.
  const endsWithIt = ({ terms }: GivenShare): boolean =>
    terms?.purpose === named.terms?.purpose && (terms?.enrolment ?? named.terms?.enrolment) !== undefined;
  const others = shares.filter(
    (one) =>
      one !== named &&
      one.state === 'running' &&
      equalBytes(one.delegate, named.delegate) &&
      !endsWithIt(one),
  );
  if (others.length === 0) return [];
  const [who, { acts }] = await Promise.all([
    lookUpPeople(client, [named.delegate], options),
    client.care.standing(patient, options),
  ]);
  // A share ends with the extensions that the caller can stop.
  const original = named.lengthens ?? toHex(named.grant);
  return others.map((one) => {
    const row = shareRow(one, who, client.keys.id);
    const canStop = acts.has('share') || equalBytes(one.issuer, client.keys.id);
    const endsToo = canStop && (row.lengthens ?? row.id) === original;
    const extendedUntilMs = Math.max(one.expiresAtMs, named.expiresAtMs);
    return { ...row, canStop, ...(endsToo && { extendedUntilMs }) };
  });
}
