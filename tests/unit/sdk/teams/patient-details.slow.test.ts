import { expect, it } from 'vitest';
import { detailsOf, matchesDetails } from '../../../../client/sdk/teamwork/teams/patient-details.ts';
import { readPatientName } from '../../../../client/sdk/teamwork/teams/patient-name.ts';
import { World } from '../../../sim/lifetimes/world.ts';

const numbered = (code: string, value: string) => ({ type: { coding: [{ code }] }, value });

it.each([
  [
    {
      name: [
        { use: 'maiden', family: 'Berg' },
        { use: 'usual', family: 'Sandvik' },
      ],
    },
    { family: 'Sandvik' },
  ],
  [{ identifier: [numbered('SS', '999-12-3456'), numbered('MR', '2041')] }, { number: '2041' }],
  [{ identifier: [{ use: 'old', value: '17' }, { value: '2041' }] }, { number: '2041' }],
])('takes the current details of %j', (fields, details) => {
  expect(detailsOf({ resourceType: 'Patient', ...fields })).toMatchObject(details);
});

it('does not share a name between charts without personal details', async () => {
  using world = await World.open();
  const [gp, team] = [await world.as('gp'), await world.team('practice')];
  for (const name of ['pat', 'dad']) {
    const { carePeriods, keys } = await world.as(name);
    await carePeriods.setHomeTeam({ patient: keys.id, team });
    const nameIn = () => Promise.resolve({ name, born: '' });
    expect(await readPatientName(gp, keys.id, {}, { nameIn })).toMatchObject({ name });
  }
});

it.each([
  ['Sørensen', 'sorensen'],
  ['Wałęsa', 'walesa'],
  ['Weiß', 'WEISS'],
  ['Yılmaz', 'YILMAZ'],
])('finds the name %s as %s', (family, query) => {
  expect(matchesDetails({ family, given: '', birthDate: '', number: '' }, query)).toBe(true);
});
