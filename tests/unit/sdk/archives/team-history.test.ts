import { expect, it } from 'vitest';
import { linkOf, sha256, toHex, utf8 } from '#crypto';
import { followTeams } from '../../../../client/sdk/teamwork/archives/team-history.ts';

const idOf = (name: string) => sha256(utf8(name));
const context = {
  chainId: idOf('chain'),
  home: idOf('hospital'),
  archive: idOf('archive'),
  isOwnAdministrator: async (person) => toHex(person) !== toHex(idOf('outsider')),
  namingIn: async () => ({ archive: idOf('archive'), salt: new Uint8Array(16) }),
};
const body = { nonce: idOf('nonce'), profile: linkOf('raw', utf8('profile')), leads: [idOf('lead')] };

it.each([
  [['first', 'second'], 1],
  [['first', 'first'], 0],
  [['first', 'outsider'], 0],
])(
  'a team that %j propose exists only if they are two of the institution’s administrators',
  async (senders, count) => {
    const history = { teams: {}, proposals: {} };
    for (const name of senders)
      await followTeams(history, context, {
        transaction: { kind: 'team.set', body, sender: idOf(name) },
        timeMs: 0,
      });
    expect(Object.keys(history.teams)).toHaveLength(count);
  },
);
