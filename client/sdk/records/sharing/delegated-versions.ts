/** Applies `stray-versions.ts` to a key holder's searches, and remembers the versions that were in order. */
import { BoundedMap } from '#base';
import { toHex } from '#crypto';
import { CATEGORIES } from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import type { Keyrings } from '../../keys/keyring/keyring.ts';
import { searchSeedsFor } from '../search/search-compartments.ts';
import type { SearchInit, SearchResult } from '../search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';

const SOUND_VERSIONS_MAX = 4096;

export class DelegatedVersions {
  readonly #connection: Connection;
  readonly #keyrings: Keyrings;
  readonly #sound = new BoundedMap<string, true>(SOUND_VERSIONS_MAX);

  constructor(connection: Connection, keyrings: Keyrings) {
    this.#connection = connection;
    this.#keyrings = keyrings;
  }

  /** @param delegated see `Marks.delegated` */
  async apply(
    found: SearchResult,
    { patient, sinceMs, isFirstLook = false, isErased }: SearchInit,
    delegated: readonly string[],
    options: CallOptions,
  ): Promise<SearchResult> {
    const versions = delegated.filter((id) => !this.#sound.get(id));
    if (versions.length === 0 || isErased) return found;
    const { serial, ledgerSerial, hasGap } = this.#keyrings.status(patient);
    const seeds = searchSeedsFor(this.#keyrings.remembered(patient), CATEGORIES, serial);
    const hasAllKeys = !hasGap && serial >= ledgerSerial;
    const check = {
      patient,
      seeds,
      hasAllKeys,
      versions,
      isFirstLook,
      ...(sinceMs !== undefined && { sinceMs }),
    };
    const { checkDelegatedVersions } = await import('./stray-versions.ts').catch(throwUnreachable);
    const { upheld, sound } = await checkDelegatedVersions(this.#connection, check, options);
    for (const id of sound) this.#sound.set(id, true);
    const hits = found.hits.map((hit) => {
      const last = upheld.get(toHex(hit.recordId));
      return last ? { ...hit, upheld: last } : hit;
    });
    return { ...found, hits };
  }
}
