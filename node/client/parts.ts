import { decodeCertificate } from '#consensus';
import type { Advice } from './sharing/advice.ts';
import type { Audit } from './audit/audit.ts';
import type { Care } from './sharing/care.ts';
import type { Chain } from './proven/chain.ts';
import type { Connection } from './wire/connection.ts';
import type { Consortium } from './institutions/consortium.ts';
import type { Emergencies } from './emergency/emergency.ts';
import type { Erasure } from './records/erasure.ts';
import type { Files } from './records/files.ts';
import type { Guardians } from './sharing/guardians.ts';
import type { Identities } from './account/identity.ts';
import { fetchedOnce, lazyPart } from './wire/lazy-part.ts';
import type { LazyPart } from './wire/lazy-part.ts';
import type { MailNotices } from './account/mail.ts';
import type { People } from './account/people.ts';
import { findPerson } from './account/person.ts';
import type { Records } from './records/records.ts';
import type { Recoveries } from './account/recovery.ts';
import type { Rotation } from './institutions/rotation.ts';
import type { Sharing } from './sharing/sharing.ts';

/** What a client can do once somebody is in: none of it is needed for a sign-in. */
export interface ClientParts {
  /** What the two people of a grant write to each other. */
  readonly advice: LazyPart<Advice>;
  readonly audit: LazyPart<Audit>;
  readonly care: LazyPart<Care>;
  /** Certified blocks, one by one. */
  readonly chain: LazyPart<Chain>;
  readonly consortium: LazyPart<Consortium>;
  readonly emergencies: LazyPart<Emergencies>;
  readonly erasure: LazyPart<Erasure>;
  readonly files: LazyPart<Files>;
  readonly guardians: LazyPart<Guardians>;
  readonly identities: LazyPart<Identities>;
  readonly mail: LazyPart<MailNotices>;
  readonly people: LazyPart<People>;
  readonly records: LazyPart<Records>;
  readonly recoveries: LazyPart<Recoveries>;
  readonly rotation: LazyPart<Rotation>;
  readonly sharing: LazyPart<Sharing>;
}

/** The parts that hold on to something: each exists once, whoever of the others needs it first. */
function shared(connection: Connection) {
  const keyrings = fetchedOnce(async () => new (await import('./keyring/keyring.ts')).Keyrings(connection));
  const records = fetchedOnce(async () => {
    const [{ Records }, mine] = await Promise.all([import('./records/records.ts'), keyrings()]);
    return new Records(connection, mine);
  });
  const sharing = fetchedOnce(async () => {
    const [{ Sharing }, mine] = await Promise.all([import('./sharing/sharing.ts'), keyrings()]);
    return new Sharing(connection, mine);
  });
  return { keyrings, records, sharing };
}

type Shared = ReturnType<typeof shared>;

/** Each is fetched by its first call. */
export function clientParts(connection: Connection): ClientParts {
  const parts = shared(connection);
  return {
    ...partsOfARecord(connection, parts),
    ...partsOfCare(connection, parts),
    ...partsOfTheNetwork(connection),
    ...rareParts(connection, parts),
  };
}

function partsOfARecord(
  connection: Connection,
  { keyrings, records, sharing }: Shared,
): Pick<ClientParts, 'files' | 'records' | 'sharing'> {
  return {
    records: lazyPart<Records>(records, { openEach: true }),
    sharing: lazyPart<Sharing>(sharing, { openSharedEach: true }),
    files: lazyPart<Files>(async () => {
      const { Files } = await import('./records/files.ts');
      const parts = { keyrings: await keyrings(), records: await records(), sharing: await sharing() };
      return new Files(connection, parts);
    }, {}),
  };
}

function partsOfCare(
  connection: Connection,
  { keyrings }: Shared,
): Pick<ClientParts, 'advice' | 'audit' | 'care' | 'erasure' | 'guardians'> {
  return {
    advice: lazyPart<Advice>(async () => new (await import('./sharing/advice.ts')).Advice(connection), {}),
    audit: lazyPart<Audit>(async () => new (await import('./audit/audit.ts')).Audit(connection), {
      eachLine: true,
      exportPieces: true,
    }),
    care: lazyPart<Care>(
      async () => new (await import('./sharing/care.ts')).Care(connection, await keyrings()),
      {},
    ),
    erasure: lazyPart<Erasure>(
      async () => new (await import('./records/erasure.ts')).Erasure(connection),
      {},
    ),
    guardians: lazyPart<Guardians>(
      async () => new (await import('./sharing/guardians.ts')).Guardians(connection, await keyrings()),
      {},
    ),
  };
}

function partsOfTheNetwork(connection: Connection): Pick<ClientParts, 'chain' | 'consortium' | 'people'> {
  return {
    people: lazyPart<People>(
      async () => new (await import('./account/people.ts')).People(connection),
      {},
      {
        // Asked at every sign-in: without the code of applications and decisions.
        myself: async (options) => await findPerson(connection, connection.keys.id, options),
        find: async (id, options) => await findPerson(connection, id, options),
      },
    ),
    chain: lazyPart<Chain>(
      async () => new (await import('./proven/chain.ts')).Chain(connection),
      { blocks: true },
      {
        // Every page says who signed what it was proven against: mostly a head that was just verified.
        signers: async (height, options) => {
          const certificate = connection.state.certificateAt(height);
          if (certificate !== undefined) return decodeCertificate(certificate).signatures.length;
          return await new (await import('./proven/chain.ts')).Chain(connection).signers(height, options);
        },
      },
    ),
    consortium: lazyPart<Consortium>(
      async () => new (await import('./institutions/consortium.ts')).Consortium(connection),
      {},
      // Asked at every sign-in: without the code of proposals and votes.
      {
        roster: async (options) =>
          (await import('./institutions/roster.ts')).readRoster(connection, options ?? {}),
      },
    ),
  };
}

function rareParts(
  connection: Connection,
  { keyrings, records }: Shared,
): Pick<ClientParts, 'emergencies' | 'identities' | 'mail' | 'recoveries' | 'rotation'> {
  return {
    mail: lazyPart<MailNotices>(
      async () => new (await import('./account/mail.ts')).MailNotices(connection),
      {},
    ),
    emergencies: lazyPart<Emergencies>(async () => {
      const { Emergencies } = await import('./emergency/emergency.ts');
      return new Emergencies(connection, await keyrings(), await records());
    }, {}),
    identities: lazyPart<Identities>(
      async () => new (await import('./account/identity.ts')).Identities(connection),
      {},
    ),
    recoveries: lazyPart<Recoveries>(
      async () => new (await import('./account/recovery.ts')).Recoveries(connection, await keyrings()),
      {},
    ),
    rotation: lazyPart<Rotation>(
      async () => new (await import('./institutions/rotation.ts')).Rotation(connection),
      {},
    ),
  };
}
