import { toHex } from '#crypto';
import type { Get } from '#consensus/ledger';
import { heldPostSchema, heldRemovalSchema } from '#node/api';
import { HeldReports, ServiceError, type HeldRows } from '#node/services';
import { jsonResponse, refusalResponse } from './fake-responses.ts';

/** Serves the routes of held messages with the nodes' own service. Each request finds only its rows, as after a restart. */
export class FakeHeldRoutes {
  /** The key and value of each row, by hex key. */
  readonly #rows = new Map<string, [Uint8Array, Uint8Array]>();
  readonly #get: Get;

  constructor(get: Get) {
    this.#get = get;
  }

  answer(route: string, json: object, person: Uint8Array): Response {
    const service = new HeldReports(this.#store(), this.#get, () => Date.now());
    try {
      if (route === 'GET /held') return jsonResponse({ reports: service.read(person), isElsewhere: false });
      if (route === 'POST /held') service.post(person, heldPostSchema.parse(json));
      else service.forget(person, heldRemovalSchema.parse(json).server);
      return new Response(null, { status: 204 });
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      return refusalResponse(403, error.code);
    }
  }

  #store(): HeldRows {
    return {
      write: (rows) => {
        for (const [, key, value] of rows)
          if (value === null) this.#rows.delete(toHex(key));
          else this.#rows.set(toHex(key), [key, value]);
      },
      range: (_, prefix) =>
        [...this.#rows].flatMap(([name, row]) => (name.startsWith(toHex(prefix)) ? [row] : [])),
    };
  }
}
