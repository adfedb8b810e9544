/** The credential routes of the in-memory network, without their checks. `FakeAccountNode` has the real ones. */
import { toHex } from '#crypto';

interface Credential {
  readonly lookup?: string;
  readonly box?: string;
  readonly asksMembers?: true;
}

export class FakeCredentials {
  readonly #stored = new Map<string, Credential & { owner: string; createdAtMs: number }>();

  /** Like a real node, answers an unknown lookup with a box that does not open. */
  unlock(node: Uint8Array, { lookup, asksMembers }: Credential, person?: Uint8Array): Response {
    const elsewhere =
      asksMembers && person ? [...this.#stored.values()].find((one) => one.lookup === lookup) : undefined;
    const { box = 'A'.repeat(160) } = this.#stored.get(`${toHex(node)}/${lookup}`) ?? elsewhere ?? {};
    return Response.json({ box });
  }

  serve(node: Uint8Array, person: Uint8Array, path: string, body: Credential, nowMs: number): Response {
    const [owner, name] = [`${toHex(node)}/${toHex(person)}`, `${toHex(node)}/${body.lookup}`];
    if (body.lookup === undefined)
      return Response.json({ wraps: [...this.#stored.values()].filter((one) => one.owner === owner) });
    if (path === '/wraps') this.#stored.set(name, { ...body, owner, createdAtMs: nowMs });
    else this.#stored.delete(name);
    return new Response(null, { status: 204 });
  }
}
