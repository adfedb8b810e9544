import { expect, it } from 'vitest';
import { renderGuide } from '../../../../dashboard/build-guides.ts';

it('renders a guide without pictures, and links only to what a node serves', async () => {
  const { title, sections, body } = await renderGuide(
    "# Guide\n\n![Home](screens/home.png)\n\n## A patient's card\n\n[Desk](DESK.md#enrol) & [`<id>`](CLI.md)",
  );
  expect([title, sections]).toEqual(['Guide', [{ id: 'a-patients-card', title: "A patient's card" }]]);
  expect(body.filter(([tag]) => tag === 'p')).toEqual([
    [
      'p',
      {},
      ['a', { href: '/help?guide=desk&section=enrol' }, 'Desk'],
      ' & ',
      ['code', {}, '<id>'],
      ' (in the full manual)',
    ],
  ]);
});
