/** The three ways to get a client. */
import { PERSON_ROLES } from '#consensus/ledger';
import * as sdk from '../index.ts';
import { environments } from '../sdk/network/environment.ts';
import { addChecks } from './add-checks.ts';
import { checked, either, maybe, object, oneOf, optional, text, withMethod, type Checks } from './checks.ts';
import { CLIENT, PARTS } from './client-signatures.ts';
import {
  backend,
  CLIENT_OPTIONS,
  credential,
  flag,
  maybeCallback,
  maybeText,
  options,
  personKeys,
  unlock,
} from './shapes.ts';

const copyOf = <T extends object>(value: T): T =>
  Object.defineProperties({}, Object.getOwnPropertyDescriptors(value)) as T;

/** The SDK goes on calling the plain client, so it pays for no check, and its own bugs are not blamed on the caller. */
function checkedClient(plain: sdk.PhrClient): sdk.PhrClient {
  const client = addChecks(copyOf(plain), CLIENT);
  for (const [name, signatures] of Object.entries(PARTS))
    Reflect.set(client, name, addChecks(copyOf(Reflect.get(plain, name) as object), signatures));
  environments.set(client, environments.get(plain) ?? {});
  return client;
}

const NODE: Checks = { ...CLIENT_OPTIONS, node: text, backend: optional(backend) };

export const connect: typeof sdk.connect = async (...args) => {
  const init = either('keys', 'unlock', object({ ...NODE, keys: maybe(personKeys), unlock: maybe(unlock) }));
  return checkedClient(await sdk.connect(...checked(args, { init, options })));
};

export const createAccount: typeof sdk.createAccount = async (...args) => {
  const init = object({
    ...NODE,
    role: optional(oneOf(...PERSON_ROLES)),
    profile: object(),
    credential: optional(credential),
    recoveryCode: maybeText,
  });
  const created = await sdk.createAccount(...checked(args, { init, options }));
  return { ...created, client: checkedClient(created.client) };
};

export const createClient: typeof sdk.createClient = (...args) => {
  const init = object({
    ...CLIENT_OPTIONS,
    baseUrl: text,
    nodeId: text,
    backend,
    isNodeIdClaimed: flag,
    keys: maybe(personKeys),
    clock: maybe(withMethod('now')),
    matching: maybeText,
    keptKeyrings: maybeCallback,
  });
  return checkedClient(sdk.createClient(...checked(args, { init })));
};
