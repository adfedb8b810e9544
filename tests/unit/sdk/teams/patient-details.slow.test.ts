import { expect, it } from 'vitest';
import { detailsOf } from '../../../../client/sdk/teamwork/teams/patient-details.ts';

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
