/** `phr archive`: naming a team's archive, which takes two administrators and a lead, and collecting it. */
import { equalBytes, fromHex, teamIdOf, toHex } from '#crypto';
import type { ArchiveStatus, CallOptions, CareTeam, PhrClient } from '#client/sdk';
import {
  JSON_OPTION,
  printResult,
  UsageError,
  type Command,
  type CommandArgs,
  type ExitCode,
} from '../../command.ts';
import { asPerson, PERSON_OPTIONS } from '../../connect.ts';
import { oneLine } from '../member/proposal-text.ts';
import { collectCommand, personName } from './collect.ts';
import { acknowledgeCommand, fillCommand } from './gaps.ts';

const OPTIONS = { ...JSON_OPTION, ...PERSON_OPTIONS };
const TEAM = { '<team>': 'the team whose entries are kept, from "phr archive list"' };

export const ARCHIVE_ACTIONS = { list, name, agree };

export const archiveCommand: Command = {
  name: 'archive',
  summary: 'keep what your teams wrote, as ordinary files',
  description: `
A care team loses its own entries when its access ends. It can name an archive: itself, or another team of its institution,
which then gets a copy of the entries that its members write. Replies to a share are not kept.`,
  subcommands: [
    {
      name: 'list',
      summary: "show the archives of your institution's teams, and the doctors who have none",
      options: OPTIONS,
      run: asPerson(ARCHIVE_ACTIONS.list),
    },
    {
      name: 'name',
      summary: "name a team's archive, as an administrator",
      description: `
Two administrators run the same command, and a lead of the team runs "phr archive agree". The archive's leads and programs
can then read the entries that the team's members write, and patients do not see when they do.`,
      arguments: { ...TEAM, '<archive>': 'the team that keeps them, which can be the same, or "none"' },
      options: OPTIONS,
      run: asPerson(ARCHIVE_ACTIONS.name),
    },
    {
      name: 'agree',
      summary: 'agree to the archive that administrators have named, as a lead of the team',
      arguments: { ...TEAM, '<archive>': 'the team that keeps them' },
      options: OPTIONS,
      run: asPerson(ARCHIVE_ACTIONS.agree),
    },
    collectCommand,
    fillCommand,
    acknowledgeCommand,
  ],
};

async function list(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const options = { signal: args.io.signal };
  const { home = client.nodeId } = (await client.people.find(client.keys.id, options)) ?? {};
  const [overview, all] = await Promise.all([
    client.archives.overview(home, options),
    client.teams.at(home, options),
  ]);
  const nameOf = (id: Uint8Array): string => oneLine(all.find((one) => equalBytes(one.id, id))?.name ?? '');
  const doctors: { id: string; name: string }[] = [];
  for (const id of overview.doctors)
    doctors.push({ id: toHex(id), name: await personName(client, id, options) });
  const teams = overview.teams.map(({ team, archive, isAgreed, proposed }) => ({
    id: toHex(team),
    name: nameOf(team),
    archive: archive && toHex(archive),
    isAgreed,
    proposed: proposed && toHex(proposed),
  }));
  const stateOf = ({ archive, isAgreed, proposed }: ArchiveStatus): string[] => [
    archive === null
      ? 'no archive'
      : `archive: ${nameOf(archive)}${isAgreed ? '' : ' (no lead has agreed yet)'}`,
    ...(proposed === null ? [] : [`proposed: ${nameOf(proposed)} (no lead has agreed yet)`]),
  ];
  const lines = [
    ...overview.teams.map((one) => `${toHex(one.team)}  ${nameOf(one.team)}  ${stateOf(one).join('; ')}`),
    ...(teams.length === 0 ? ['Your institution has no teams.'] : []),
    ...(doctors.length === 0 ? [] : ['', 'Doctors without an archive:']),
    ...doctors.map((one) => `${one.id}  ${one.name}`),
  ];
  return printResult(args, { teams, doctors }, `${lines.join('\n')}\n`);
}

/** Approves a colleague's proposal if it changes nothing but the archive, and otherwise makes its own. */
async function name(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const options = { signal: args.io.signal };
  const [given = '', chosen = ''] = args.positionals;
  const team = await findTeam(client, given, options);
  const archive = chosen === 'none' ? null : (await findTeam(client, chosen, options)).id;
  const leads = team.members.filter(({ isLead }) => isLead).map(({ person }) => person);
  const finish = async (state: 'named' | 'proposed'): Promise<ExitCode> => {
    const status = await client.archives.status(team.id, options);
    const isAwaited = state === 'named' ? archive !== null && !status.isAgreed : status.proposed !== null;
    const done = archive === null ? 'The team has no archive.' : 'The archive is named.';
    const lines = [
      state === 'named' ? done : 'Proposed. A second administrator must run the same command.',
      ...(isAwaited
        ? [`A lead of the team must agree, on its page or with "phr archive agree ${given} ${chosen}".`]
        : []),
    ];
    return printResult(args, { team: given, archive: archive && chosen, state }, `${lines.join('\n')}\n`);
  };
  if (idsText([await client.archives.namedIn(team, options)]) === idsText([archive]))
    return await finish('named');
  for (const act of await client.teams.pending(team.home, options)) {
    if (act.kind !== 'team.set') continue;
    const { body } = act;
    const isWanted =
      equalBytes(teamIdOf(client.chainId, team.home, body.nonce), team.id) &&
      body.scope === team.scope &&
      idsText(body.leads) === idsText(leads) &&
      idsText([body.successor]) === idsText([team.successor]) &&
      (await client.teams.nameOf(body, options)) === team.name &&
      idsText([await client.archives.namedIn(body, options)]) === idsText([archive]);
    if (!isWanted) continue;
    if (equalBytes(act.by, client.keys.id)) return await finish('proposed');
    await client.teams.approve(act, options);
    // The act waits again if its proposer has lost the right meanwhile.
    const isPending = (await client.teams.pending(team.home, options)).some(({ id }) =>
      equalBytes(id, act.id),
    );
    return await finish(isPending ? 'proposed' : 'named');
  }
  await client.teams.propose({ team: team.id, name: team.name, leads, archive }, options);
  return await finish('proposed');
}

async function agree(client: PhrClient, args: CommandArgs): Promise<ExitCode> {
  const options = { signal: args.io.signal };
  const [given = '', chosen = ''] = args.positionals;
  const [team, archive] = [await findTeam(client, given, options), await findTeam(client, chosen, options)];
  await client.archives.agree(team.id, archive.id, options);
  const status = await client.archives.status(team.id, options);
  const isInForce = status.isAgreed && idsText([status.archive]) === chosen;
  const text = isInForce
    ? `${oneLine(archive.name)} now gets a copy of what the members of ${oneLine(team.name)} write.`
    : 'You have agreed. Copies begin when a second administrator has approved.';
  return printResult(args, { team: given, archive: chosen, isInForce }, `${text}\n`);
}

const idsText = (ids: readonly (Uint8Array | null)[]): string =>
  ids
    .map((id) => (id === null ? '' : toHex(id)))
    .toSorted()
    .join();

async function findTeam(client: PhrClient, id: string, options: CallOptions): Promise<CareTeam> {
  const [team] = /^[0-9a-f]{64}$/.test(id) ? await client.teams.find([fromHex(id)], options) : [];
  if (team === undefined) throw new UsageError(`there is no team ${id}: see "phr archive list"`);
  return team;
}
