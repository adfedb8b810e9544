/**
 * The process that mocks the systems outside the network: an OpenID provider, and another hospital's FHIR
 * server.
 */
import { LocalOpenIdProvider } from '../openid-provider.ts';
import { CLINIC_PEOPLE, clinicDisplayName } from '../scenario/clinic-people.ts';
import { seededPassphrase } from '../seeded-keys.ts';
import { requireDevnetState } from '../state-file.ts';
import { startBulkSource } from './bulk-source.ts';
import { HOME, homeNode, OPENID_CLIENTS, portOf, urlOf, WARD } from './layout.ts';

const { plan } = requireDevnetState(process.argv[2] ?? '');
const staff = CLINIC_PEOPLE.filter(
  ({ home, role, outcome }) => home === HOME && role !== 'patient' && outcome === 'active',
);
const { dashboardUrl, apiUrl } = homeNode(plan);
const redirects = {
  [OPENID_CLIENTS.pages]: [dashboardUrl, apiUrl].map((url) => `${url}/sign-in/callback`),
  [OPENID_CLIENTS.fhir]: [`${urlOf(plan, 'hospital-fhir')}/auth/callback`],
};

await startBulkSource(urlOf(plan, 'bulk-source'));
await LocalOpenIdProvider.start({
  port: portOf(plan, 'openid'),
  users: staff.map((person) => ({
    username: person.account,
    password: seededPassphrase(plan.seed, person.account),
    name: clinicDisplayName(person),
    claims: { groups: person.account === WARD.lead ? [WARD.group] : [] },
  })),
  clients: Object.entries(redirects).map(([clientId, redirectUris]) => ({
    clientId,
    clientSecret: seededPassphrase(plan.seed, clientId),
    redirectUris,
  })),
});
