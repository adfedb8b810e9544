import type { NodeStatus, StaffReport } from '#node/api';
import type { Config } from '#node/config';
import { describeGuests, describeStandIn, isStandInRefused } from '#node/monitoring/stand-in-advice.ts';
import { okDiagnostic, type Diagnostic } from './diagnostic.ts';

type Settings = Pick<Config, 'openid' | 'staff' | 'standIn'>;

/**
 * Says whether this institution's stand-in is ready, and for how many staff.
 * @param report undefined if the node gave none
 */
export function diagnoseOwnStandIn(config: Settings, report: StaffReport | undefined): Diagnostic[] {
  const standIn = report?.standIn;
  if (report === undefined || standIn === undefined) {
    if (config.standIn === undefined) return [];
    return report === undefined
      ? [
          {
            part: 'stand-in',
            state: 'skipped',
            text: 'standIn is set, but the node has not confirmed that it is ready',
          },
        ]
      : [
          {
            ...warning('standIn is set, but the running node has no stand-in', 'Restart the node.'),
            state: 'failed',
          },
        ];
  }
  const { text, mend } = describeStandIn(standIn);
  if (standIn.fault !== undefined) {
    const isPassing = standIn.fault === 'starting' || standIn.fault === 'silent';
    const safe = isStandInRefused(standIn) && { safe: 'The node runs as if the setting were absent.' };
    return [
      { part: 'stand-in', state: isPassing ? 'warning' : 'failed', text, ...safe, ...(mend && { mend }) },
    ];
  }
  const isEmpty = standIn.ready === 0 && standIn.staff > 0;
  const remedy =
    report.secondFactor === 'required' && !canWaive(config)
      ? 'With the second factor, staff need their recovery codes there, or a passkey that they have added at that address: see STAND-IN.md.'
      : 'Until some passphrase works there, staff need their recovery codes.';
  return [
    isEmpty ? warning(text, remedy) : okDiagnostic('stand-in', text),
    ...limitDiagnostics(config, report, standIn),
  ];
}

/** Says of each member in `standsInFor` whether this node has its list. */
export function diagnoseConsents(
  { standsInFor: consents = [] }: Pick<Config, 'standsInFor'>,
  status: NodeStatus,
): Diagnostic[] {
  return consents.map((text) => {
    const named = status.validators.filter(({ id, name, self }) => !self && (id === text || name === text));
    if (named.length !== 1) {
      const mend = 'Use the name or the id of another member, as "phr member list" shows them.';
      return {
        ...warning(`standsInFor has ${text}, which is not exactly one other member`, mend),
        state: 'failed',
      };
    }
    const home = status.standsInFor?.find(({ member }) => member === named[0]?.id);
    return home === undefined
      ? warning(
          `this node consents to stand in for ${text}, but has no list of its staff`,
          'Restart this node if the setting is new. Ask the other operator to set standIn, and to run "phr doctor".',
        )
      : okDiagnostic('stand-in', describeGuests(home));
  });
}

function* limitDiagnostics(
  config: Settings,
  { secondFactor }: StaffReport,
  { name, unrenewed, trustsNetworks }: NonNullable<StaffReport['standIn']>,
): Generator<Diagnostic> {
  const { staff } = config;
  if (unrenewed > 0)
    yield warning(
      `passphrases that ${name} cannot be given yet: ${unrenewed}`,
      'Each is renewed when its owner next signs in with it at this node, while all members are connected.',
    );
  if (secondFactor === 'required' && canWaive(config) && staff?.standInNetworks === undefined)
    yield warning(
      `with the second factor, ${name} accepts no passphrase without staff.standInNetworks`,
      'To let linked staff in from your own network, set it to the addresses from which they reach the stand-in: see STAND-IN.md.',
    );
  if (staff?.standInNetworks !== undefined && !trustsNetworks)
    yield warning(
      `${name} limits each of your addresses to about 40 sign-ins an hour`,
      'Ask its operator to add your staff.standInNetworks to api.trustedNetworks.',
    );
}

/** Only linked staff can go without the second factor. If there can be none, a node refuses `staff.standInNetworks`. */
const canWaive = ({ openid }: Settings): boolean => (openid?.outageHours ?? 0) > 0;

const warning = (text: string, mend: string): Diagnostic => ({
  part: 'stand-in',
  state: 'warning',
  text,
  mend,
});
