/**
 * Prepares the reconciler's findings for display: it adds those that need a user's decision, and who can
 * repair each one.
 */
import { equalBytes } from '#crypto';
import {
  peopleWith,
  periodsOfCarer,
  readCare,
  readGenerations,
  readKitSerial,
  readRunningGrants,
  runningPeriods,
  standing,
  type Get,
  type Moment,
} from '#consensus/ledger';
import type { VaultKeyring } from '../../network/vault/vault.ts';
import { readExtensibleGrant } from './extensible-grant.ts';
import { teamKeyRepairers } from '../team-keys/team-roster.ts';
import type { Finding } from './findings.ts';
import { entitledHolders, reachOf, type Holder } from './holders.ts';
import { namedRecipients } from './recipients.ts';

/** A finding, and who can repair it. Both lists are empty if nobody can at present. */
export interface KeyFinding extends Finding {
  readonly people: readonly Uint8Array[];
  /** Teams in which any clinician can repair it. */
  readonly teams: readonly Uint8Array[];
}

interface ReportInit {
  readonly self: Uint8Array;
  readonly keyring: VaultKeyring;
  /** From `compareKeys`; empty for a client without keys. */
  readonly findings: readonly Finding[];
}

export function reportKeys(get: Get, moment: Moment, init: ReportInit): KeyFinding[] {
  const { patient } = init.keyring;
  const findings = [
    ...(init.keyring.seeds.length > 0 ? init.findings : findingsWithoutKeys(get, moment, init)),
    ...awaitedGifts(get, moment, init),
    ...readRunningGrants(get, patient, moment.timeMs)
      .filter(
        ({ grant, nextSerial }) =>
          nextSerial <= readKitSerial(get, patient) && readExtensibleGrant(get, grant, moment),
      )
      .map(({ grant }) => ({ kind: 'share-behind', subject: grant }) as const),
  ];
  return findings.map((finding) => ({ ...finding, ...repairersOf(get, moment, init, finding) }));
}

function findingsWithoutKeys(
  get: Get,
  moment: Moment,
  { self, keyring: { patient } }: ReportInit,
): Finding[] {
  if (standing(get, patient, self, moment).scope === null || readGenerations(get, patient) === undefined)
    return [];
  const teams = periodsOfCarer(get, patient, self, moment.timeMs).filter(({ team }) =>
    teamKeyRepairers(get, team, moment),
  );
  return [
    { kind: 'generation-missing', subject: self },
    ...teams.map(({ team }) => ({ kind: 'team-key', subject: team }) as const),
  ];
}

function awaitedGifts(get: Get, moment: Moment, { self, keyring: { patient } }: ReportInit): Finding[] {
  // A patient who has only a card has no account to give keys to.
  const isUnclaimed = readCare(get, patient).enrolment !== null;
  return namedRecipients(get, patient, self, moment)
    .filter(({ person, hasKeys }) => !hasKeys && !(isUnclaimed && equalBytes(person.id, patient)))
    .map(({ person }) => ({ kind: 'not-given', subject: person.id }));
}

function repairersOf(
  get: Get,
  moment: Moment,
  { self, keyring }: ReportInit,
  { kind, subject }: Finding,
): Pick<KeyFinding, 'people' | 'teams'> {
  const { patient } = keyring;
  if (kind === 'team-key')
    return { people: (subject && teamKeyRepairers(get, subject, moment)) ?? [], teams: [] };
  if (kind === 'not-given') {
    const act = subject && equalBytes(subject, patient) ? 'restore-keys' : 'give-keys';
    return { people: peopleWith(get, patient, act, moment), teams: [] };
  }
  const held = new Set(keyring.seeds.map(({ generation }) => generation));
  const caring = runningPeriods(readCare(get, patient), moment.timeMs);
  const canAct = ({ kind: what, id }: Holder): boolean =>
    what === 'person'
      ? standing(get, patient, id, moment).isActive
      : caring.some(({ team }) => equalBytes(team, id));
  const canHelp = (holder: Holder): boolean =>
    kind !== 'generation-missing' ||
    (!equalBytes(holder.id, self) &&
      [...reachOf(get, patient, [holder])].some((serial) => !held.has(serial)));
  const able = entitledHolders(get, patient, moment).filter((holder) => canAct(holder) && canHelp(holder));
  const idsOf = (what: Holder['kind']): Uint8Array[] =>
    able.flatMap((holder) => (holder.kind === what ? [holder.id] : []));
  return { people: idsOf('person'), teams: idsOf('team') };
}
