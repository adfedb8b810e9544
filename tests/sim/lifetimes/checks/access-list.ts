/**
 * Checks that the patient's access list names exactly the people who can read her record. `reading.ts` checks
 * that they really can.
 */
import { equalBytes } from '#crypto';
import type { PhrClient } from '#client/sdk';
import type { Model } from '../model.ts';
import type { World } from '../world.ts';
import { must, mustWork } from './failure.ts';

export async function checkAccessList(world: World, model: Model, client: PhrClient): Promise<void> {
  const list = await mustWork(client.chart({ patient: world.patient }).accessList(), 'no access list');
  const { doctors, covers, guardians, teams, emergencies, shares } = list;
  const grounds = [...doctors, ...covers, ...guardians, ...teams.flatMap(({ members }) => members)];
  for (const name of model.registered) {
    if (name === 'pat') continue;
    const isHer = (id: Uint8Array): boolean => equalBytes(id, world.person(name).id);
    const scopes = new Set(
      [...grounds, ...emergencies].flatMap((one) => (isHer(one.person) ? one.reads : [])),
    );
    const listed = (['full', 'summary'] as const).find((scope) => scopes.has(scope));
    const readsDeposit =
      model.emergencyDoctor === name && model.emergencyAccess === 'deposit' && model.isActive(name);
    const scope = model.scopeOf(name) ?? (readsDeposit ? 'summary' : undefined);
    must(listed === scope, `the access list says ${listed} instead of ${scope}`, name);

    const share = model.runningShareOf(name);
    const isShared = share !== undefined && !share.isForFormerKeys && model.isActive(name);
    const grant = world.grants.get(name);
    const isListed = shares.some((one) => grant && equalBytes(one.grant, grant) && one.obstacle === null);
    must(isListed === isShared, `the access list ${isListed ? 'invents' : 'omits'} a share`, name);
  }
  const emergencyAccess = { off: 'off', deposit: 'deposit', box: 'live' }[model.emergencyAccess];
  must(list.emergencyAccess.kind === emergencyAccess, 'the access list misstates emergency access');
  must(list.hasCard === model.hasCard, 'the access list misstates the card');
}
