import { toHex } from '#crypto';
import { readEndedRecords, type CallOptions, type PhrClient } from '#client/sdk';
import type { FhirCaller } from '../request-response.ts';
import { ClientAccount, type OnChartFailure } from './account.ts';
import type { ChartScope, ChartView, ChartViews } from './chart-cache.ts';
import { ChartPool } from './chart-pool.ts';
import type { Registrar } from '../registrar/registrar.ts';

const OPEN_RECORDS_MAX = 200_000;
/** Maximum age of demographics in a list of many patients, since refreshing takes a request for each. */
const PERSON_MS = 5_000;
const FEW_PATIENTS = 16;
/** How long a patient may still be served after the doctor's care has ended. */
const PATIENTS_MS = 5_000;

/** An account for a patient's own record, or for the records of a doctor's patients. */
export class PersonAccount extends ClientAccount {
  readonly registration?: Registrar;
  #patients: { readonly ids: readonly string[]; readonly untilMs: number } = { ids: [], untilMs: 0 };

  constructor(client: PhrClient, onFailure: (error: unknown) => void, registration?: Registrar) {
    super(client, new ChartPool(client, { recordsMax: OPEN_RECORDS_MAX }), onFailure);
    if (registration !== undefined)
      this.registration = {
        register: (...args) =>
          registration.register(...args).finally(() => {
            this.#patients = { ids: [], untilMs: 0 };
          }),
        finish: (applicants) => registration.finish(applicants),
      };
  }

  /** Hex ids, from a recent ledger read. */
  async patients(asker: FhirCaller): Promise<readonly string[]> {
    if (asker.access.principal.teams !== undefined) return [];
    while (performance.now() >= this.#patients.untilMs) {
      const expired = this.#patients;
      const ids = await this.#patientsNow(asker);
      // Do not cache a list that was read while a patient was being registered, because it may lack that
      // patient.
      if (this.#patients === expired) this.#patients = { ids, untilMs: performance.now() + PATIENTS_MS };
    }
    const { ids } = this.#patients;
    const { patient } = asker.access;
    return patient === undefined ? ids : ids.filter((id) => id === patient);
  }

  async #patientsNow(options: CallOptions): Promise<string[]> {
    const client = this.clientFor();
    const { care, keys, people } = client;
    const myself = await people.find(keys.id, options);
    if (myself?.role === 'patient') return [toHex(keys.id)];
    const assigned = await care.patients(keys.id, options);
    const active = assigned.flatMap(({ patient, status, hasKeys }) =>
      status === 'active' && hasKeys ? [toHex(patient)] : [],
    );
    // Skip ended records: an assignment outlives an erased account, and a closed duplicate may share its
    // number with the surviving record.
    const ended = await readEndedRecords(client, active, options);
    const served = active.filter((patient) => !ended.has(patient));
    this.charts.keepOnly(served);
    return served;
  }

  async views(
    patients: readonly string[],
    scope: ChartScope,
    options: CallOptions,
    onFailure?: OnChartFailure,
  ): Promise<ChartViews> {
    const ageMs = scope === 'person' && patients.length > FEW_PATIENTS ? PERSON_MS : 0;
    const unreported = { ...options, reports: 'on-disclosure', isTolerant: onFailure !== undefined } as const;
    const load = (patient: string): Promise<ChartView> =>
      this.charts.get(patient).view(scope, unreported, ageMs);
    return await this.loadEach(patients, load, onFailure);
  }
}
