/** The shares that a person keeps when one of his is stopped, such as the older history that somebody else gave him. */
import { equalBytes } from '#crypto';
import type { GivenShare } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import type { WriteTarget } from '../record/resolve-access.ts';
import { shareRow, type ShareRow } from './share-calls.ts';

export interface OtherShare extends ShareRow {
  /** A doctor who is no longer in charge can stop only her own shares. */
  canStop: boolean;
}

export async function listOtherShares(
  context: WorkerContext,
  input: WriteTarget & { grant: string },
): Promise<OtherShare[]> {
  const { client, options } = callerOf(context);
  const patient = input.patient ? parseHexId(input.patient) : client.keys.id;
  const shares = await client.sharing.given(patient, options);
  const named = shares.find(({ parts }) => parts.some(({ id }) => equalBytes(id, parseHexId(input.grant))));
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
  return others.map((one) => ({
    ...shareRow(one, who),
    canStop: acts.has('share') || equalBytes(one.issuer, client.keys.id),
  }));
}
