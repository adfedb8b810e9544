import { readFileSync, writeFileSync } from 'node:fs';
import { randomBytes } from 'node:crypto';
import { derivePersonKeys, type Backend, type PersonKeys } from '#crypto';
import { createClient, emptyVault, sealVault, TRUST_NODE, type Hit, type PhrClient } from '#client/sdk';
import { recordingFetch, tamperingFetch } from './instrumented-fetch.ts';

const ROOT_BYTES = 32;

export interface SessionInit {
  /** The root key of a seeded person. If undefined, a new key is generated. */
  root: Uint8Array | undefined;
  genesisFile: string;
  /**
   * The file to which `save` writes the vault. People in a scenario need no vault, because their keys are
   * derived from the seed.
   */
  vault?: { file: string; passphrase: string };
  /** The node that the person's client connects to. */
  home: string;
  nodes: { name: string; id: string; url: string }[];
}

/** A person's keys, vault, and a client for each node used. */
export class PersonSession {
  readonly #backend: Backend;
  readonly #args: SessionInit;
  readonly #genesis: Uint8Array;
  readonly #vault = emptyVault();
  readonly #clients = new Map<string, PhrClient>();
  readonly #tokens = new Map<string, string>();
  /** Hits of earlier searches by record id, so that only ids are sent between the processes. */
  readonly hits = new Map<string, Hit>();
  readonly keys: PersonKeys;

  private constructor(backend: Backend, args: SessionInit) {
    this.#backend = backend;
    this.#args = args;
    this.#genesis = new Uint8Array(readFileSync(args.genesisFile));
    this.keys = derivePersonKeys(backend, args.root ?? new Uint8Array(randomBytes(ROOT_BYTES)));
  }

  static async begin(args: SessionInit): Promise<PersonSession> {
    // Loaded on demand, so that the devnet can explain why a system cannot load it.
    const { createNativeBackend } = await import('#crypto/native');
    return new PersonSession(await createNativeBackend(), args);
  }

  /** The client for one node; the person's home node by default. */
  client(name: string = this.#args.home): PhrClient {
    const known = this.#clients.get(name);
    if (known !== undefined) return known;
    const client = this.#connect(
      name,
      recordingFetch((token) => this.#tokens.set(name, token)),
    );
    this.#clients.set(name, client);
    return client;
  }

  /** A client whose proven responses have one bit flipped in transit. */
  tamperedClient(name: string = this.#args.home): PhrClient {
    return this.#connect(name, tamperingFetch());
  }

  /** The name of an institution's node by its id. */
  nodeName(id: string): string {
    return this.#args.nodes.find((node) => node.id === id)?.name ?? id.slice(0, 8);
  }

  /** The hits of earlier searches with these record ids. */
  recall(records: readonly string[]): Hit[] {
    return records.map((record) => {
      const hit = this.hits.get(record);
      if (hit === undefined)
        throw new Error(`record ${record.slice(0, 8)} was not returned by an earlier search`);
      return hit;
    });
  }

  /** The URL and session token, for a request that the client has no method for. */
  async raw(): Promise<{ url: string; token: string }> {
    const name = this.#args.home;
    await this.client().signIn();
    const token = this.#tokens.get(name);
    if (token === undefined) throw new Error('the session has no token');
    return { url: this.#node(name).url, token };
  }

  /**
   * Writes the vault, encrypted with the passphrase.
   * @returns its size
   */
  async save(): Promise<number> {
    if (this.#args.vault === undefined) throw new Error('the session has no vault file');
    const { file, passphrase } = this.#args.vault;
    const sealed = await sealVault(this.#backend, {
      keys: this.keys,
      vault: this.#clients.get(this.#args.home)?.vault ?? this.#vault,
      passphrase,
    });
    const text = JSON.stringify(sealed);
    writeFileSync(file, text, { mode: 0o600 });
    return text.length;
  }

  #node(name: string): SessionInit['nodes'][number] {
    const node = this.#args.nodes.find((candidate) => candidate.name === name);
    if (node === undefined) throw new Error(`no node ${name}`);
    return node;
  }

  #connect(name: string, fetchFunction: typeof fetch): PhrClient {
    const node = this.#node(name);
    return createClient({
      baseUrl: node.url,
      genesis: this.#genesis,
      nodeId: node.id,
      backend: this.#backend,
      keys: this.keys,
      vault: this.#vault,
      members: TRUST_NODE,
      fetch: fetchFunction,
    });
  }
}
