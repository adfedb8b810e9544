/** The addresses and names of the hospital systems that the clinic scenario runs beside its first node. */
import { DevnetError } from '../devnet-error.ts';
import type { DevnetPlan, NodePlan } from '../plan.ts';

export const HOME = 'north';
export const NUMBER_SYSTEM = 'urn:phr-mesh:clinic';
export const WARD = {
  name: 'Cardiology Ward',
  /** The ward's point of care in PV1-3. */
  code: 'CARD',
  lead: 'farid-rahman',
  group: 'cardiology',
  patients: ['ove-lindqvist', 'amal-haddad'],
} as const;
/** The account under which the institution's FHIR server runs. */
export const PROGRAM_ACCOUNT = 'north-fhir';
/** The account under which the gateway for phone apps runs. */
export const GATEWAY_ACCOUNT = 'north-gateway';
/** The process names, which are also the names of their directories. */
export const SERVICE_NAMES = ['fhir', 'hospital', 'stand-ins', 'apps'] as const;
export const OPENID_CLIENTS = { pages: 'phr-pages', fhir: 'phr-fhir' } as const;

/** Port offsets within the home node's port range. They follow its peer port and its API port; `npm run dev` uses 7. */
const PORTS = {
  'doctor-fhir': 2,
  'hospital-fhir': 3,
  mllp: 4,
  openid: 5,
  'bulk-source': 6,
  apps: 8,
} as const;
type Service = keyof typeof PORTS;

export function homeNode(plan: DevnetPlan): NodePlan {
  const home = plan.nodes.find(({ name }) => name === HOME);
  if (home === undefined)
    throw new DevnetError('wrong-plan', [`the clinic scenario needs a node named ${HOME}`]);
  return home;
}

export const portOf = (plan: DevnetPlan, service: Service): number =>
  homeNode(plan).peerPort + PORTS[service];

export const urlOf = (plan: DevnetPlan, service: Exclude<Service, 'mllp'>): string =>
  `http://127.0.0.1:${portOf(plan, service)}${service === 'openid' || service === 'apps' ? '' : '/fhir'}`;

export const hospitalPorts = (plan: DevnetPlan): { port: number; use: string }[] =>
  Object.entries(PORTS).map(([use, offset]) => ({ use, port: homeNode(plan).peerPort + offset }));
