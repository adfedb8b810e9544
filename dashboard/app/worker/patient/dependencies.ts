/** Which access ends together with a barred team or an ended emergency. Ids are hex. */
import { equalBytes, toHex } from '#crypto';
import { STATE, type CarePeriod } from '#consensus/ledger';
import { followState, type AccessList } from '#client/sdk';
import type { ChartAccess } from '../record/chart-access.ts';

const sourcesOf = ({ ground, openedBy, referrers }: CarePeriod): string[] =>
  (ground === 'emergency' ? [openedBy] : referrers).map((id) => toHex(id));

/** For each team and each share of the list, the teams or emergency doctors without which it ends. */
export function readDependencies(
  { client, patient, options }: ChartAccess,
  { teams, shares }: AccessList,
): Promise<Record<'teams' | 'shares', string[][]>> {
  return followState(
    client,
    (get, { timeMs }) => ({
      // A team with another ground falls back to it.
      teams: teams.map((period) =>
        sourcesOf(period).filter((source) =>
          (STATE.otherGrounds.read(get, patient)?.periods ?? [])
            .filter(({ team, untilMs }) => equalBytes(team, period.team) && timeMs < (untilMs ?? 0))
            .every((other) => sourcesOf(other).includes(source)),
        ),
      ),
      shares: shares.map(({ grant }) => {
        const behind = teams.length > 0 ? STATE.teamShares.read(get, patient)?.shares : undefined;
        return behind?.find((one) => equalBytes(one.grant, grant))?.teams.map((id) => toHex(id)) ?? [];
      }),
    }),
    options,
  );
}
