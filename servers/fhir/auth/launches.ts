import { MINUTE_MS } from '#base';
import { RESOURCE_ID } from '../write/resource-draft.ts';
import type { LaunchContext } from './approvals.ts';
import { OAuthError, withParameters } from './oauth-messages.ts';
import type { RegisteredClients } from './registered-clients.ts';
import { TokenStore } from './token-store.ts';

const LAUNCH_MS = 5 * MINUTE_MS;
const SUBJECT_LENGTH_MAX = 255;
const FIELDS = ['app', 'patient', 'encounter', 'user', 'need_patient_banner'];

export interface Launch {
  readonly clientId: string;
  /** The OpenID subject of the only user who may complete the launch. */
  readonly user: string | undefined;
  readonly context: LaunchContext;
}

/**
 * Issues launch handles for SMART's EHR launch. A handle only carries context; access depends on the user's
 * own permissions.
 */
export class Launches extends TokenStore<Launch> {
  readonly #clients: RegisteredClients;

  constructor(clients: RegisteredClients) {
    super(LAUNCH_MS);
    this.#clients = clients;
  }

  /** @throws OAuthError */
  create(fields: URLSearchParams, iss: string): { launch: string; launch_url: string; expires_in: number } {
    // Reject unknown fields, apart from client credentials, so that a misspelt `user` or `patient` is not
    // silently ignored.
    if ([...fields.keys()].some((name) => !FIELDS.includes(name) && !name.startsWith('client_')))
      throw invalid(`a launch takes the form fields ${FIELDS.join(', ')}`);
    const [app = '', patient, encounter, user, banner = 'true'] = FIELDS.map(
      (name) => fields.get(name) ?? undefined,
    );
    const address = this.#clients.find(app)?.launch_uri;
    if (address === undefined) throw invalid('app must be the client_id of an app with a launch_uri');
    if ([patient, encounter].some((id) => id !== undefined && !RESOURCE_ID.test(id)))
      throw invalid('patient and encounter take an id, without the resource type');
    if (encounter !== undefined && patient === undefined) throw invalid('an encounter needs its patient');
    if (user !== undefined && (user === '' || user.length > SUBJECT_LENGTH_MAX))
      throw invalid(`user must have 1 to ${SUBJECT_LENGTH_MAX} characters`);
    if (banner !== 'true' && banner !== 'false') throw invalid('need_patient_banner must be true or false');
    const context = { patient, encounter, need_patient_banner: banner === 'true' };
    const launch = this.issue({ clientId: app, user, context });
    return { launch, launch_url: withParameters(address, { iss, launch }), expires_in: LAUNCH_MS / 1000 };
  }
}

const invalid = (description: string): OAuthError => new OAuthError('invalid_request', description);
