/**
 * The options of `phr fhir --registrar`, for networks without care teams. This mode is still supported, but
 * gets no new features.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, toHex } from '#crypto';
import { createClient, emptyVault, type PhrClient } from '#client/sdk';
import type { PatientRegistration, RegisteredPatient } from '#servers/fhir';
import { UsageError, type CommandArgs } from '../../command.ts';
import { readGenesisFile } from '../../membership/genesis-file.ts';
import { connectAs, parseNodeOrigin, type OfflineStores } from '../../connect.ts';
import { writeNewPrivateFile } from '../../files/small-file.ts';

export const REGISTRAR_OPTIONS = {
  '--registrar <account>':
    "an administrator's account, with which programs can register patients for the doctor; prefer --index and enrolment at a desk",
  '--registrar-keystore <file>': "the administrator's keystore, in place of --registrar",
  '--registrar-passphrase-file <file>':
    "file whose first line is the registrar's passphrase; without it, a terminal prompts for it",
  '--codes <directory>': "where to write the new patients' recovery codes",
};

/**
 * Sets up the registration of patients that clients create, if an administrator's account is given for it.
 */
export async function openRegistrar(
  doctor: PhrClient,
  { options, io }: CommandArgs,
  stores: OfflineStores,
): Promise<PatientRegistration | undefined> {
  const account = options.text('registrar');
  const keystore = options.path('registrar-keystore');
  if (account === undefined && keystore === undefined) return undefined;
  if (account !== undefined && keystore !== undefined)
    throw new UsageError('--registrar cannot be used with --registrar-keystore');
  const codes = options.requiredPath('codes');
  const option = 'registrar-passphrase-file';
  const passphrase = io.askSecret ? options.text(option) : options.requiredText(option);
  const administrator = await connectAs(
    { options, io },
    { account, keystore, 'passphrase-file': passphrase },
    stores,
  );
  const people = [administrator, doctor].map((one) => one.people.myself({ signal: io.signal }));
  const [registrarPerson, ownPerson] = await Promise.all(people);
  const isFit =
    registrarPerson?.role === 'administrator' &&
    ownPerson?.role === 'doctor' &&
    equalBytes(registrarPerson.home, ownPerson.home) &&
    equalBytes(ownPerson.home, doctor.nodeId);
  if (!isFit)
    throw new UsageError(
      '--registrar takes an administrator, and the account must be a doctor of the same institution',
    );
  mkdirSync(codes, { recursive: true, mode: 0o700 });
  const { PatientRegistration } = await import('#servers/fhir');
  const place = {
    baseUrl: parseNodeOrigin(options.requiredText('node')),
    genesis: readGenesisFile(options.requiredPath('genesis')),
    nodeId: toHex(doctor.nodeId),
    backend: doctor.backend,
    members: options.text('members'),
  };
  return new PatientRegistration({
    doctor,
    administrator,
    // A new patient's client inherits the member list that the doctor's client has verified, which may have
    // changed since startup.
    clientOf: (keys) =>
      createClient({ ...place, keys, vault: { ...emptyVault(), trust: doctor.vault.trust } }),
    keep: (patient) => writeNewPrivateFile(join(codes, fileNameOf(patient)), letterOf(patient)),
  });
}

const fileNameOf = ({ id, name }: RegisteredPatient): string =>
  `${name.replaceAll(/[^\p{L}\p{N}]+/gu, '-').slice(0, 60)}-${id.slice(0, 8)}.txt`;

const letterOf = ({ id, name, birthDate, recoveryCode }: RegisteredPatient): string => `Recovery code
of ${name}${birthDate === '' ? '' : `, born ${birthDate}`}

${recoveryCode}

For the patient: enter this code on your institution's pages under "I have my recovery code", or use "phr replace-keys". You
get new keys and a new code that only you know, and this code stops working. Until then, whoever has this code can read your
record and act in your name.

For the office: hand this letter over in person, then delete the file.

Number of the account: ${id}
`;
