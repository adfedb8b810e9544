import { CryptoError, equalBytes, fromBase64Url, fromHex, toHex } from '#crypto';
import {
  blindIdentity,
  identityTags,
  witnessedTag,
  type BlindedIdentity,
  type IdentityEvaluation,
} from '#crypto/identity';
import { readFormerNodeKeys, readIdentified, readIdentityKey, stateKeys } from '#consensus/ledger';
import {
  ClientError,
  emergencySearchesSchema,
  errorFor,
  identitiesSchema,
  identityKeySchema,
  untaggedPatientsSchema,
  type IdentityLimit,
  type IdentityPurpose,
} from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { Consortium } from '../../network/consortium/consortium.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { identityInputs, otherSpelling, type Identity, type IdentityBasis } from './identity-input.ts';
import { isYear } from './profile.ts';
import type { Submitted } from '../../network/ledger/submission.ts';
import { uniqueBy } from '../../network/collections.ts';

/**
 * The number of other institutions whose keys go into a person's tags. A later search needs to reach only one
 * of them.
 */
const WITNESSES = 2;

/** An existing registration of the same identity. */
export interface IdentityMatch {
  readonly institution: Uint8Array;
  readonly person: Uint8Array;
  readonly basis: IdentityBasis;
}

export interface IdentitySearch {
  readonly matches: IdentityMatch[];
  /**
   * Institutions whose patients could not all be searched, with the reason: a refusal, a network error,
   * `no-key`, `key-lost`, `evaluation-invalid`, or `witnesses-away` if so many others are unavailable that a
   * patient may be missed.
   */
  readonly unchecked: { readonly institution: Uint8Array; readonly code: string }[];
  /** The limit that made institutions refuse. If it is present, an empty `matches` does not mean that nobody is registered. */
  readonly limit?: IdentityLimit;
  /** Present if only a year of birth was given. People who are registered with a full date were not compared. */
  readonly isYearOnly?: true;
}

/** One doctor's emergency searches on one UTC day. */
export interface EmergencySearchDay {
  readonly doctor: Uint8Array;
  readonly lastMs: number;
  readonly count: number;
  /** The number of emergencies that the doctor requested that day, after the first search. */
  readonly emergencies: number;
}

/** The result of `identities.check`. */
export interface IdentityCheck extends IdentitySearch {
  /** For `people.approve`: the home institution's tags of this identity. */
  readonly identifiers: Uint8Array[];
}

/** Checks whether a person is registered at this or another institution (SCHEME 9). */
export class Identities {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Publishes the node's identity key on the ledger, as one of its administrators. */
  async publishKey(options: CallOptions = {}): Promise<Submitted> {
    const { api, submission } = this.#connection;
    const response = await api.get('/identity/key', identityKeySchema, options);
    const body = { publicKey: fromHex(response.publicKey), signature: fromBase64Url(response.signature) };
    return await submission.submit('identity.publish', body, options);
  }

  /**
   * Calls `publishKey` unless the ledger has the key. Without it, the institution cannot take part in identity checks.
   */
  async ensureKey(options: CallOptions = {}): Promise<void> {
    const { nodeId, state } = this.#connection;
    const id = fromHex(nodeId);
    const { get } = await state.read([stateKeys.identityKey(id)], options);
    if (readIdentityKey(get, id) === undefined) await this.publishKey(options);
  }

  /**
   * Checks whether a patient who applies or asks to move here is registered at any institution. The query is blinded,
   * so no node learns her details. Responses are verified against the published keys and the ledger.
   * @throws ClientError `input-invalid` for bad attributes; `no-access` if the caller's institution returns no tags.
   * If a limit is the reason, the facts have `limit`, `max` and `untilMs`
   */
  async check(applicant: Uint8Array, identity: Identity, options: CallOptions = {}): Promise<IdentityCheck> {
    const { nodeId } = this.#connection;
    const asked = await this.#ask(applicant, identity, 'check', options);
    const { limit } = asked;
    const limitFacts = limit && { limit: limit.name, max: limit.max, untilMs: limit.untilMs };
    const own = asked.tagged.find(({ institution }) => toHex(institution) === nodeId);
    if (own === undefined) {
      const code = asked.unchecked.find(({ institution }) => toHex(institution) === nodeId)?.code ?? 'no-key';
      throw errorFor('own-tags-unavailable', { code, ...limitFacts });
    }
    const identifiers = witnessedTags(asked.tagged, own);
    if (identifiers.length === 0)
      throw errorFor('other-tags-unavailable', { code: limit ? 'limit-reached' : 'no-key', ...limitFacts });
    const found = await this.#matches(applicant, asked, options);
    return { identifiers, ...(await this.#withOtherSpelling(found, applicant, identity, 'check', options)) };
  }

  /**
   * Finds where a patient is registered, by name and date of birth, as a doctor, member of staff or auditor. The query
   * is blinded as in `check`, and each person has 20 a day; `roster.list` finds a team's own patients without a limit.
   * With `emergency`, a doctor uses a separate allowance, and every institution logs the search for its auditors.
   * @throws ClientError `input-invalid` for bad details; `refused` unless the caller has such a role at the node's
   * institution
   */
  async find(
    identity: Identity,
    options: CallOptions & { readonly emergency?: boolean } = {},
  ): Promise<IdentitySearch> {
    const { id } = this.#connection.keys;
    const purpose = options.emergency === true ? 'emergency' : 'search';
    const found = await this.#matches(id, await this.#ask(id, identity, purpose, options), options);
    return await this.#withOtherSpelling(found, id, identity, purpose, options);
  }

  /** Lists the newest emergency searches that this node answered, as an auditor. The list is not proven. */
  async emergencySearches(options: CallOptions = {}): Promise<EmergencySearchDay[]> {
    const asked = this.#connection.api.get('/identity/emergency-searches', emergencySearchesSchema, options);
    return (await asked).searches.map((day) => ({ ...day, doctor: fromHex(day.doctor) }));
  }

  /**
   * Lists up to 1,000 patients who were enrolled without `identifiers`, as an administrator of the node's
   * institution. A search by name finds them once `check` and `people.correct` have been called. Once a pilot
   * of two has grown, its patients are listed too. The list is not proven.
   */
  async untagged(options: CallOptions = {}): Promise<Uint8Array[]> {
    const { patients } = await this.#connection.api.get(
      '/identity/untagged',
      untaggedPatientsSchema,
      options,
    );
    return patients.map((id) => fromHex(id));
  }

  async #evaluate(json: object, purpose: IdentityPurpose, options: CallOptions) {
    const post = (body: object) =>
      this.#connection.api.post('/identity/evaluations', body, identitiesSchema, options);
    try {
      return await post({ ...json, purpose });
    } catch (error) {
      // Nodes up to release 0.3.0 reject the field.
      if (error instanceof ClientError && error.api?.code === 'malformed') return await post(json);
      throw error;
    }
  }

  async #ask(
    about: Uint8Array,
    identity: Identity,
    purpose: IdentityPurpose,
    options: CallOptions,
  ): Promise<TagLookup> {
    const { backend, nodeId, state } = this.#connection;
    const inputs = identityInputs(identity);
    const items = inputs.map(({ input }) => blindIdentity(backend, input));
    const json = { applicant: toHex(about), blinded: items.map(({ blinded }) => toHex(blinded)) };
    const { answers, refusals } = await this.#evaluate(json, purpose, options);
    const limited = refusals.filter(({ limit }) => limit !== undefined);
    const limit = (limited.find(({ node }) => node === nodeId) ?? limited[0])?.limit;
    const members = await new Consortium(this.#connection).members(options);
    const institutions = members.map(({ id }) => id);
    const published = await state.read(
      [...institutions.map(stateKeys.identityKey), stateKeys.formerNodeKeys()],
      options,
    );
    const lostKeys = readFormerNodeKeys(published.get).filter(({ isLost }) => isLost);
    const asked: TagLookup = { bases: inputs.map(({ basis }) => basis), tagged: [], unchecked: [], limit };
    for (const institution of institutions) {
      const name = toHex(institution);
      const answer = answers.find(({ node }) => node === name);
      const refused = refusals.find(({ node }) => node === name)?.code ?? 'unavailable';
      const key = readIdentityKey(published.get, institution);
      const tags = key === undefined ? 'no-key' : answer ? tagsOf(items, answer, key) : refused;
      if (typeof tags === 'string') asked.unchecked.push({ institution, code: tags });
      else asked.tagged.push({ institution, tags });
      // Report a lost key as an error. Tags made with it match nothing, which would otherwise look like "not
      // registered".
      if (typeof tags !== 'string' && lostKeys.some((lost) => equalBytes(lost.institution, institution)))
        asked.unchecked.push({ institution, code: 'key-lost' });
    }
    return asked;
  }

  /** Adds the registrations under a name's other spelling. Few names have one, and it takes one more evaluation. */
  async #withOtherSpelling(
    found: IdentitySearch,
    about: Uint8Array,
    identity: Identity,
    purpose: IdentityPurpose,
    options: CallOptions,
  ): Promise<IdentitySearch> {
    const other = otherSpelling(identity);
    const scope = isYear(identity.birthDate) && { isYearOnly: true as const };
    if (other === undefined || found.limit !== undefined) return { ...found, ...scope };
    const more = await this.#matches(about, await this.#ask(about, other, purpose, options), options);
    return {
      ...more,
      ...scope,
      matches: uniqueBy([...found.matches, ...more.matches], matchKey),
      unchecked: uniqueBy([...found.unchecked, ...more.unchecked], ({ institution }) => toHex(institution)),
    };
  }

  /** Finds the registrations under these tags, other than that of `except`. */
  async #matches(
    except: Uint8Array,
    { bases, tagged, unchecked, limit }: TagLookup,
    options: CallOptions,
  ): Promise<IdentitySearch> {
    const pairs = tagged.flatMap((home) =>
      tagged.flatMap((witness) => (witness === home ? [] : [{ home, witness }])),
    );
    const all = pairs.flatMap(({ home, witness }) =>
      bases.map((basis, i) => ({
        institution: home.institution,
        tag: witnessedTag(home.tags[i] ?? new Uint8Array(), witness.tags[i] ?? new Uint8Array()),
        basis,
      })),
    );
    // A patient's two witnesses are unknown. With this many institutions unavailable, both may be among them.
    const isUnclear = unchecked.length >= WITNESSES;
    // In a pilot of two, each founder was the only witness of the other's patients.
    const founders = this.#connection.genesis.institutions;
    const isOneOfTwo = ({ institution }: { institution: Uint8Array }): boolean =>
      founders.length === 2 && founders.some(({ id }) => equalBytes(id, institution));
    const away = tagged
      .filter((home) => isUnclear || (isOneOfTwo(home) && unchecked.some(isOneOfTwo)))
      .map(({ institution }) => ({ institution, code: 'witnesses-away' }));
    return {
      matches: await this.#lookUp(except, all, options),
      unchecked: uniqueBy([...unchecked, ...away], ({ institution }) => toHex(institution)),
      ...(limit && { limit }),
    };
  }

  async #lookUp(
    applicant: Uint8Array,
    all: readonly { institution: Uint8Array; tag: Uint8Array; basis: IdentityBasis }[],
    options: CallOptions,
  ): Promise<IdentityMatch[]> {
    const keys = all.map(({ institution, tag }) => stateKeys.identifier(institution, tag));
    const proven = await this.#connection.state.read(keys, options);
    const found = all.flatMap(({ institution, tag, basis }) => {
      const person = readIdentified(proven.get, institution, tag);
      // A patient who is moving here is already registered at her former institution.
      const isOther = person !== undefined && !equalBytes(person, applicant);
      return isOther ? [{ institution, person, basis }] : [];
    });
    // A registration is found once for each of its witnesses.
    return uniqueBy(found, matchKey);
  }
}

const matchKey = ({ person, basis }: IdentityMatch): string => `${toHex(person)}/${basis}`;

interface InstitutionTags {
  readonly institution: Uint8Array;
  readonly tags: Uint8Array[];
}

interface TagLookup {
  /** The basis of each tag. */
  readonly bases: readonly IdentityBasis[];
  readonly tagged: InstitutionTags[];
  readonly limit: IdentityLimit | undefined;
  readonly unchecked: { readonly institution: Uint8Array; readonly code: string }[];
}

/** Combines each of the home institution's tags with those of the next institutions in order of id. */
function witnessedTags(tagged: readonly InstitutionTags[], own: InstitutionTags): Uint8Array[] {
  const position = tagged.indexOf(own);
  const others = [...tagged.slice(position + 1), ...tagged.slice(0, position)].slice(0, WITNESSES);
  return own.tags.flatMap((tag, i) =>
    others.map(({ tags }) => witnessedTag(tag, tags[i] ?? new Uint8Array())),
  );
}

/**
 * Returns the tags, or the reason why an institution's response is unusable. A wrong key must never look like
 * "not registered".
 */
function tagsOf(
  items: readonly BlindedIdentity[],
  answer: { evaluated: string[]; proof: string },
  publicKey: Uint8Array,
): Uint8Array[] | 'evaluation-invalid' {
  try {
    const evaluation: IdentityEvaluation = {
      evaluated: answer.evaluated.map((point) => fromHex(point)),
      proof: fromBase64Url(answer.proof),
    };
    return identityTags(items, evaluation, publicKey);
  } catch (error) {
    if (error instanceof CryptoError) return 'evaluation-invalid';
    throw error;
  }
}
