/** The merge of a closed duplicate. Ids are hex. */
import type { MergeOptions } from '#client/sdk';
import { lookUpPeople, parseHexId } from '../directory.ts';
import { callerOf, type WorkerContext } from '../rpc/context.ts';
import { lookUpTeams } from '../team/teams.ts';

type MergeInput = { patient: string } & Pick<MergeOptions, 'decisions' | 'despite'>;

export async function getMerge(context: WorkerContext, { duplicate }: { duplicate: string }) {
  const { client, options } = callerOf(context);
  const { isFinished, complete, obstacle, left } = await client.cards.merge(parseHexId(duplicate), {
    ...options,
    dryRun: true,
  });
  const delegates = left.shares.map(({ delegate }) => delegate);
  const researchers = left.studies.map(({ delegate }) => delegate);
  const [who, teamOf] = await Promise.all([
    lookUpPeople(client, [...left.people, ...delegates, ...researchers], options),
    lookUpTeams(client, [...left.teams, ...left.bars], options),
  ]);
  return {
    isFinished: isFinished && complete,
    obstacle,
    returning: await listReturning(context, duplicate, obstacle),
    teams: left.teams.map(teamOf),
    bars: left.bars.map(teamOf),
    people: left.people.map(who),
    shares: delegates.map(who),
    studies: researchers.map(who),
    devices: left.devices.length,
    hasLimits: left.hasLimits,
  };
}

export async function runMerge(context: WorkerContext, { patient, ...answers }: MergeInput) {
  const { client, options } = callerOf(context);
  const { copied, present, complete, obstacle } = await client.cards.merge(parseHexId(patient), {
    ...options,
    ...answers,
  });
  return { copied, present, complete, obstacle, returning: await listReturning(context, patient, obstacle) };
}

/** The earlier versions that would return if the doctor finished despite this obstacle. */
async function listReturning(
  context: WorkerContext,
  duplicate: string,
  obstacle: MergeOptions['despite'] | null,
) {
  const { client, options } = callerOf(context);
  return obstacle === 'unreadable' ? await client.cards.listReturning(parseHexId(duplicate), options) : [];
}
