import { equalBytes, toHex } from '#crypto';
import { readMove, readPerson, readRecovery, RULES, rulesAt, stateKeys } from '#consensus/ledger';
import { ClientError, emptyProfile, readableProfile, type Profile } from '#client/sdk';
import { institutionDisplayName, ownPerson, parseHexId } from '../directory.ts';
import { currentInstitutions, isCurrentInstitution } from '../institutions.ts';
import { transaction, type WorkerContext } from '../rpc/context.ts';
import { blockTimeAt } from '../block-times.ts';
import { ownChartAccess } from '../record/chart-access.ts';

interface Institution {
  /** The institution's hex id. */
  id: string;
  name: string;
}

/** A patient's institution and any pending move. */
export interface InstitutionView {
  home: Institution & { isMember: boolean };
  /** The other member institutions, to which the patient could move. */
  others: Institution[];
  /** Null if no move has been requested. */
  pendingMove: (Institution & { askedMs: number; receiveFromMs: number; isDue: boolean }) | null;
  /** Her institution has left, so its suspension or recovery of her account holds no move. */
  isStranded: boolean;
  /** A recovery is in progress, during which a move can be neither requested nor accepted. */
  isRecovering: boolean;
  /** The details that the patient gave the current institution, used as the form's initial values. */
  profile: Profile;
}

export async function getInstitution(context: WorkerContext): Promise<InstitutionView> {
  const { client, patient, options } = ownChartAccess(context);
  const proven = await client.read(
    [stateKeys.person(patient), stateKeys.move(patient), stateKeys.recovery(patient), stateKeys.rules()],
    options,
  );
  const chart = readPerson(proven.get, patient);
  if (chart === undefined) throw new ClientError('not-found', { what: 'person' });
  const [profile, head] = await Promise.all([
    // A suspended account cannot fetch sealed blocks.
    chart.status === 'suspended' ? null : readableProfile(client, chart, options),
    client.head(options),
  ]);
  const isMember = isCurrentInstitution(client, chart.home);
  const move = readMove(proven.get, patient);
  const isStranded = !isMember && rulesAt(proven.get, proven.height + 1) >= RULES.nobodyStranded;
  return {
    home: { id: toHex(chart.home), name: institutionDisplayName(client, chart.home), isMember },
    others: currentInstitutions(client)
      .filter(({ id }) => !equalBytes(id, chart.home))
      .map(({ id, name }) => ({ id: toHex(id), name }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    pendingMove:
      move === undefined
        ? null
        : {
            id: toHex(move.home),
            name: institutionDisplayName(client, move.home),
            askedMs: await blockTimeAt(client, move.height, options),
            receiveFromMs: move.receiveFromMs,
            isDue: !isMember || head.time >= move.receiveFromMs,
          },
    isStranded,
    isRecovering: !isStranded && readRecovery(proven.get, patient)?.status === 'open',
    // Clear the patient number, which belongs to the old institution.
    profile: { ...(profile ?? emptyProfile), number: '', message: '' },
  };
}

/** Requests a move to an institution. The patient's details are encrypted for its administrators; a suspended account can send none. */
export const requestMove = transaction(
  ({ client, options }, { home, profile }: { home: string; profile?: Profile }) =>
    client.people.move({ home: parseHexId(home), ...(profile && { profile }) }, options),
);

/** Cancels a pending move. On the ledger this is a request to move to the current institution. */
export const cancelMove = transaction(async ({ client, options }) => {
  const { home } = await ownPerson(client, options);
  return await client.people.move({ home }, options);
});
