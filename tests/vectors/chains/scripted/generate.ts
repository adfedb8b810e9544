/**
 * Records the chains for a version of the ledger's rules: `node tests/vectors/chains/scripted/generate.ts <version>`.
 * `rules-<version>.chain` begins one version earlier, votes the new one in, and then uses every transaction kind.
 * `rules-<version>-genesis.chain`, `-disclosures.chain` and `-care.chain` begin at the new version.
 * `rules-6-merges.chain`, `rules-6-pilot.chain`, `rules-7-moves.chain` and `rules-8-safeguards.chain` begin one version
 * earlier, and vote theirs in.
 *
 * For a new version, add an entry to `FIRST_USE` and its changes to `useVersionedRules`.
 */
import { quorum } from '#consensus';
import { APPOINTMENT_WINDOW_MS, signNodeKeyChange, type MemberChange, PROVISIONAL_RECORDS_MAX, type Bodies } from '#consensus/ledger';
import { backend, genesisOf, INSTITUTIONS, link, node, person, recordId, tag16 } from '../../../unit/ledger/consortium.ts';
import { addRegion, CARE_STORIES, Story } from '../../../unit/ledger/care-stories.ts';
import { WITHHOLDING_STORIES } from '../../../unit/ledger/withholding-stories.ts';
import { SAFEGUARD_STORIES } from '../../../unit/ledger/safeguard-stories.ts';
import { useCare } from './care.ts';
import { useDisclosures } from './disclosures.ts';
import { useEveryKind } from './every-kind.ts';
import { useMerges } from './merges.ts';
import { useMoves } from './moves.ts';
import { growPilot } from './pilot.ts';
import { Recorder } from './recorder.ts';
import { VOTE_BLOCKS, voteForRules } from './votes.ts';
import { TREATING_STORIES } from '../../../unit/ledger/treating-stories.ts';

const NOT_IN_FORCE = 'rules-not-in-force';
const nina = person('nina').id;

/** For each version, a transaction that the version before it refuses as `rules-not-in-force`, if there is one. */
const FIRST_USE: Record<number, ((chain: Recorder) => Uint8Array) | null> = {
  2: (chain) => chain.finishResharing('north'),
  3: (chain) => chain.sign('nina', 'record.anchor', chain.anchor('nina', 'nina', { first: ['~first'] })),
  4: (chain) => chain.sign('nina', 'keyring.give', chain.gift('nina', 'nina')),
  5: (chain) => chain.sign('nina', 'device.enrol-for', { patient: nina, ...chain.device('nina', 'first') }),
  6: (chain) => chain.sign('nina', 'record.checked', { patient: nina, height: 1 }),
  7: null,
  8: (chain) => chain.sign('north-admin-1', 'person.details', { patient: nina, note: link('first'), add: [], drop: [] }),
};

const version = Number(process.argv[2]);
const firstUse = FIRST_USE[version];
if (firstUse === undefined) throw new Error(`usage: generate.ts <${Object.keys(FIRST_USE).join(' | ')}>`);

const upgraded = new Recorder(genesisOf('upgraded', version - 1));
useVersionedRules(upgraded);
const fromHeight = voteForRules(upgraded, version);
upgraded.advance(fromHeight - 2);
if (firstUse) upgraded.expect(NOT_IN_FORCE, firstUse(upgraded));
upgraded.advance(fromHeight - 1);
if (firstUse) upgraded.expect('ok', firstUse(upgraded));
upgraded.expect(
  'rules-settled',
  upgraded.sign('east-admin-1', 'rules.propose', { version, fromHeight: fromHeight + VOTE_BLOCKS }),
);
useVersionedRules(upgraded);
useEveryKind(upgraded);
if (version > 6) upgraded.expect('ok', FIRST_USE[6]!(upgraded));

// The first membership change does not wait for a resharing, so a fifth founder can leave immediately.
const founded = new Recorder(genesisOf('founded', version, [...INSTITUTIONS, 'founder']));
const leaveHeight = VOTE_BLOCKS;
founded.agree(
  founded.must('north-admin-1', 'membership.remove', {
    institution: node('founder').id,
    fromHeight: leaveHeight,
  }),
  ...INSTITUTIONS,
);
founded.advance(leaveHeight);
useVersionedRules(founded);
if (version >= 3) fillProvisionalRecords(founded);
// A vote that is decided after the proposed height takes effect a few blocks later. The chain ends before then.
const late = { version: version + 1, fromHeight: founded.height + 4 };
founded.agree(founded.must('north-admin-1', 'rules.propose', late), ...INSTITUTIONS);
if (version >= 4) updateMember(upgraded);

if (version === 8) {
  const guarded = new Recorder(genesisOf('guarded', 7));
  const teams = addRegion(guarded);
  guarded.advance(voteForRules(guarded, version));
  for (const [name, play] of Object.entries(SAFEGUARD_STORIES)) play(new Story(guarded, teams, name));
  guarded.save(`rules-${version}-safeguards`);
}
if (version === 7) {
  const moving = new Recorder(genesisOf('moving', 6));
  useMoves(moving, version);
  moving.save(`rules-${version}-moves`);
}
if (version >= 4) {
  const disclosing = new Recorder(genesisOf('disclosing', version));
  useDisclosures(disclosing);
  disclosing.save(`rules-${version}-disclosures`);
}
if (version >= 5) {
  const caring = new Recorder(genesisOf('caring', version));
  const teams = addRegion(caring);
  const stories = { ...CARE_STORIES, ...(version >= 6 && { ...WITHHOLDING_STORIES, ...TREATING_STORIES }) };
  for (const [name, play] of Object.entries(stories)) play(new Story(caring, teams, name));
  caring.save(`rules-${version}-care`);
}
if (version === 6) {
  const merging = new Recorder(genesisOf('merging', 5));
  useMerges(merging, version);
  merging.save(`rules-${version}-merges`);
  const pilot = new Recorder(genesisOf('pilot', 5, ['north', 'east']));
  growPilot(pilot, version);
  pilot.save(`rules-${version}-pilot`);
}
upgraded.save(`rules-${version}`);
founded.save(`rules-${version}-genesis`);

/** Tries everything that depends on the version, and checks the outcome against the version in force. */
function useVersionedRules(chain: Recorder): void {
  admitAndRemove(chain, `visitor-${chain.rules}`);
  useDeviceRecords(chain, `band-${chain.rules}`);
  if (version >= 4) useCare(chain);
}

/** A member gets a new administrator and a new node key. The chain must end before that key votes. */
function updateMember(chain: Recorder): void {
  const institution = node('west').id;
  const changes: MemberChange[] = [
    signNodeKeyChange(backend, chain.chainId, { ...node('new west'), id: institution }, { peerId: 'new', isLost: true }),
    { kind: 'administrators', appoint: [person('successor').publicKeys], suspend: [person('west-admin-2').id] },
  ];
  const [key, appointment] = changes.map((change) => {
    const proposal = chain.must('north-admin-1', 'membership.update', { institution, change });
    const finish = () => chain.sign('west-admin-1', 'membership.finish', { proposal });
    chain.expect('votes-missing', finish());
    chain.agree(proposal, ...INSTITUTIONS);
    chain.expect('window-open', finish());
    return { proposal, finish };
  });
  chain.timeMs += APPOINTMENT_WINDOW_MS;
  chain.expect('ok', appointment!.finish());
  chain.must('successor', 'membership.vote', { proposal: key!.proposal });
  chain.expect('shares-waiting', key!.finish());
  chain.expect('ok', ...chain.members.map((name) => chain.finishResharing(name)));
  chain.expect('ok', key!.finish());
}

/** From version 2, the deciding vote on a removal is refused until a quorum has finished resharing. */
function admitAndRemove(chain: Recorder, name: string): void {
  const joinHeight = chain.height + VOTE_BLOCKS;
  chain.agree(
    chain.must('north-admin-1', 'membership.admit', chain.application(name, joinHeight)),
    ...INSTITUTIONS,
  );
  chain.advance(joinHeight);
  const removal = { institution: node(name).id, fromHeight: chain.height + VOTE_BLOCKS };
  const proposal = chain.must('north-admin-1', 'membership.remove', removal);
  chain.agree(proposal, 'north', 'east', 'south');
  chain.must('west-admin-1', 'membership.vote', { proposal });
  const decidingVote = chain.sign('west-admin-2', 'membership.vote', { proposal });
  if (chain.rules < 2) chain.expect(NOT_IN_FORCE, chain.finishResharing('north'));
  else {
    for (const member of chain.members.slice(0, quorum(chain.members.length))) {
      chain.expect('shares-waiting', decidingVote);
      chain.expect('ok', chain.finishResharing(member));
      chain.expect('already-decided-by-sender', chain.finishResharing(member));
    }
    chain.expect('reshare-not-due', chain.signAsNode('west', 'reshare.finish', { epoch: 99 }));
  }
  chain.expect('ok', decidingVote);
  chain.advance(removal.fromHeight + VOTE_BLOCKS);
}

/** From version 3: short search tags, provisional records, and reports about records that have been replaced. */
function useDeviceRecords(chain: Recorder, device: string): void {
  if (chain.nonce('nina') === 0) chain.admit('nina', 'patient', 'north');
  chain.must('nina', 'device.enrol', chain.device('nina', device));
  const idOf = (name: string) => recordId(name, device, 'nina');
  const named = (...names: string[]) => ({
    replaces: names.map((name) => ({ record: idOf(name), tag: tag16(name) })),
  });
  const anchor = (
    records: Record<string, string[]>,
    more: Partial<Bodies['record.anchor']> = {},
    by = device,
  ) => chain.sign(by, 'record.anchor', { ...chain.anchor(by, 'nina', records), ...more });
  const report = (name: string) =>
    chain.sign('nina', 'access.report', { patient: nina, records: [idOf(name)], action: 'open' });
  const provisional = { provisional: true } as const;

  chain.expect('ok', anchor({ plain: ['plain', 'word'] }));
  if (chain.rules < 3) {
    chain.expect(NOT_IN_FORCE, anchor({ short: ['short', '~word'] }));
    chain.expect(NOT_IN_FORCE, anchor({ p1: ['p1'] }, provisional));
    chain.expect(NOT_IN_FORCE, anchor({ day: ['day'] }, named('plain')));
    chain.expect('record-unknown', report('p1'));
    return;
  }
  // The state records only a writer's first short tag, and short tags may repeat.
  chain.expect('ok', anchor({ short: ['short', '~word'] }));
  chain.expect('ok', anchor({ again: ['again', '~word'] }));

  chain.expect('role-not-allowed', anchor({ p1: ['p1'] }, provisional, 'nina'));
  chain.expect('provisional-wrong', anchor({ p1: ['p1', 'second'] }, provisional));
  const [amendment] = chain.anchor(device, 'nina', { p1: ['p1'] }).records;
  const amending = { ...provisional, records: [{ ...amendment!, previous: idOf('plain') }] };
  chain.expect('provisional-wrong', anchor({ p1: [] }, amending));
  chain.expect('ok', anchor({ p1: ['p1', '~word'], p2: ['p2'] }, provisional));
  chain.expect('ok', anchor({ p3: ['p3'] }, provisional));
  // Amended and erased records keep their entries when they are replaced.
  const [correction] = chain.anchor('nina', 'nina', { [device]: [device] }).records;
  chain.expect(
    'ok',
    anchor({ [device]: [] }, { records: [{ ...correction!, previous: idOf('p1') }] }, 'nina'),
  );
  chain.must('nina', 'record.erase', { patient: nina, records: [idOf('p2')] });
  chain.expect('provisional-wrong', anchor({ day: ['day'] }, named('p1', 'p2')));
  chain.expect('provisional-wrong', anchor({ day: ['day'] }, named('p1', 'p2', 'plain')));
  chain.expect('duplicate', anchor({ day: ['day'] }, named('p1', 'p2', 'p2')));
  chain.expect('ok', anchor({ day: ['day'] }, named('p1', 'p2', 'p3')));
  chain.expect('ok', report('p3'));

  // An anchor that replaces nothing makes provisional records permanent.
  chain.expect('ok', anchor({ p4: ['p4'] }, provisional));
  chain.expect('ok', anchor({ night: ['night'] }));
  chain.expect('provisional-wrong', anchor({ late: ['late'] }, named('p4')));
}

/** A device reaches the limit of provisional records, and cannot exceed it. */
function fillProvisionalRecords(chain: Recorder): void {
  chain.must('nina', 'device.enrol', chain.device('nina', 'monitor'));
  const anchor = (names: string[]) => {
    const body = chain.anchor('monitor', 'nina', Object.fromEntries(names.map((name) => [name, [name]])));
    return chain.sign('monitor', 'record.anchor', { ...body, provisional: true });
  };
  const names = Array.from({ length: PROVISIONAL_RECORDS_MAX }, (_, i) => `reading ${i}`);
  while (names.length > 0) chain.expect('ok', anchor(names.splice(0, 64)));
  chain.expect('provisional-wrong', anchor(['one more']));
}
