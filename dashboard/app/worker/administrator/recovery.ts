import { equalBytes, fromBase64Url, personIdOf, toHex, type PublicKeys } from '#crypto';
import {
  readPerson,
  readRecovery as readRecoveryEntry,
  readRecoveryDispute,
  stateKeys,
} from '#consensus/ledger';
import { ClientError } from '#client/sdk';
import * as z from 'zod/mini';
import { callerOf, transaction, type WorkerContext } from '../rpc/context.ts';
import { lookUpPeople, lookUpPerson, parseHexId, type DirectoryPerson } from '../directory.ts';
import { recoveryKeyFingerprint } from '../account/recovery-fingerprint.ts';
import { needsConsent } from '../desk/claim.ts';
import { peopleWithEvent } from './person-rows.ts';
import { ownInstitution } from './people.ts';
import { PAGE_ENTRIES, type Older } from '../people/lists.ts';

const FILE_BYTES_MAX = 64 * 1024;
const key = z.string().check(z.regex(/^[A-Za-z0-9_-]{1,4000}$/));
const requestSchema = z.strictObject({
  format: z.literal('phr-mesh-recovery-request'),
  version: z.literal(1),
  person: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  keys: z.strictObject({ sign: key, seal: key, delegate: key, possession: key }),
  signature: key,
});

/** The contents of a recovery request file. */
export interface RecoveryFile {
  person: DirectoryPerson;
  /** The key fingerprint, to be compared with the one that the person shows at the desk. */
  fingerprint: string;
}

/** @throws ClientError `input-invalid` */
function readFile(text: string): { person: Uint8Array; keys: PublicKeys; signature: Uint8Array } {
  let value: unknown;
  try {
    if (text.length > FILE_BYTES_MAX) throw new RangeError('too large');
    value = JSON.parse(text);
  } catch (cause) {
    throw new ClientError('input-invalid', { what: 'recovery request' }, { cause });
  }
  const parsed = requestSchema.safeParse(value);
  if (!parsed.success) throw new ClientError('input-invalid', { what: 'recovery request' });
  const { person, keys, signature } = parsed.data;
  return {
    person: parseHexId(person),
    keys: {
      sign: fromBase64Url(keys.sign),
      seal: fromBase64Url(keys.seal),
      delegate: fromBase64Url(keys.delegate),
      possession: fromBase64Url(keys.possession),
    },
    signature: fromBase64Url(signature),
  };
}

export async function readRecoveryFile(
  { signedIn, signal }: WorkerContext,
  { text }: { text: string },
): Promise<RecoveryFile> {
  const { client } = signedIn();
  const { person, keys } = readFile(text);
  return {
    person: await lookUpPerson(client, person, { signal }),
    fingerprint: recoveryKeyFingerprint(personIdOf(keys)),
  };
}

/** A recovery in progress at the user's institution. */
export interface RecoveryRow extends RecoveryFile {
  finishFromMs: number;
  /** Whether the user started this recovery, and therefore cannot finish it. */
  isStartedByMe: boolean;
  /** A disputed recovery cannot be finished until a doctor in charge or another institution endorses it. */
  isDisputed: boolean;
  /** Whether this is a claim that still needs consent by card or from another institution. */
  needsConsent: boolean;
  /** The new signing key, hex. */
  key: string;
}

export async function listRecoveries(
  context: WorkerContext,
  { limit } = { limit: PAGE_ENTRIES },
): Promise<{ rows: RecoveryRow[]; older: Older }> {
  const { client, options } = callerOf(context);
  const { id: home } = await ownInstitution(client, options);
  const { people: ours, older } = await peopleWithEvent(client, home, 'recovery', { ...options, limit });
  const proven = await client.read(
    ours.flatMap(({ id }) => [stateKeys.recovery(id), stateKeys.recoveryDispute(id), stateKeys.care(id)]),
    options,
  );
  const open = ours.flatMap(({ id }) => {
    const recovery = readRecoveryEntry(proven.get, id);
    return recovery?.status === 'open' ? [recovery] : [];
  });
  const people = open.map(({ person }) => person);
  const who = await lookUpPeople(client, people, options);
  const rows = open.map(({ person, keys, finishFromMs, startedBy }) => ({
    person: who(person),
    fingerprint: recoveryKeyFingerprint(personIdOf(keys)),
    finishFromMs,
    isStartedByMe: equalBytes(startedBy, client.keys.id),
    isDisputed: readRecoveryDispute(proven.get, person)?.endorsedBy === null,
    needsConsent: needsConsent(proven.get, { person, keys }),
    key: toHex(keys.sign),
  }));
  return { rows, older };
}

/** The disputed recovery or cardless claim of somebody from another institution, which the reader can endorse; null if there is none. */
export async function disputedRecovery(
  { signedIn, signal }: WorkerContext,
  input: { person: string },
): Promise<(RecoveryFile & Pick<RecoveryRow, 'key' | 'needsConsent'>) | null> {
  const { client } = signedIn();
  const [id, me] = [parseHexId(input.person), client.keys.id];
  const { get } = await client.read(
    [
      stateKeys.person(id),
      stateKeys.person(me),
      stateKeys.recovery(id),
      stateKeys.recoveryDispute(id),
      stateKeys.care(id),
    ],
    { signal },
  );
  const [person, reader, recovery] = [readPerson(get, id), readPerson(get, me), readRecoveryEntry(get, id)];
  const isOutsider = person !== undefined && reader !== undefined && !equalBytes(person.home, reader.home);
  if (!isOutsider || recovery?.status !== 'open') return null;
  if (!needsConsent(get, recovery) && readRecoveryDispute(get, id)?.endorsedBy !== null) return null;
  return {
    person: await lookUpPerson(client, id, { signal }),
    fingerprint: recoveryKeyFingerprint(personIdOf(recovery.keys)),
    key: toHex(recovery.keys.sign),
    needsConsent: needsConsent(get, recovery),
  };
}

export type RecoveryStepInput = { act: 'start'; text: string } | { act: 'finish' | 'veto'; person: string };

export const actOnRecovery = transaction(({ client, options }, input: RecoveryStepInput) => {
  if (input.act === 'start') return client.recoveries.start(readFile(input.text), options);
  const person = parseHexId(input.person);
  return input.act === 'veto'
    ? client.recoveries.veto(person, options)
    : client.recoveries.finish(person, options);
});
