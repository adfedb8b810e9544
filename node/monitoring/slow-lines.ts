/** Decides whose line is slow, from the rates at which large messages have recently crossed each connection. */
import { toHex } from '#crypto';
import type { NodeStatus } from '#node/api';
import type { MemberRates } from '../network/network.ts';
import { isSlowRate, SLOW_BITS_PER_SECOND } from '../network/rate-meter.ts';

export type SlowLine = NonNullable<NodeStatus['slowLines']>[number];

/** Rates that were measured this close together describe the same state of a line. */
const CONCURRENT_MS = 30_000;
/** A fast transfer that ends this long after a slow one may have begun after the line recovered. */
const LATER_MS = 5_000;

export const findSlowLines = (self: Uint8Array, rates: readonly MemberRates[]): SlowLine[] => [
  ...slowLinesOf(self, rates, 'sent'),
  ...slowLinesOf(self, rates, 'received'),
];

/**
 * A fast transfer with another member at the same time clears this node's line, and slow ones with several members
 * point to it. A single slow transfer is put down to its sender, because the upload of a line is usually its slower
 * direction.
 */
function slowLinesOf(self: Uint8Array, rates: readonly MemberRates[], way: 'sent' | 'received'): SlowLine[] {
  const measured = rates.flatMap(({ node, [way]: rate }) => (rate === undefined ? [] : [{ node, ...rate }]));
  const slow = measured.filter(isSlowRate);
  if (slow.length === 0) return [];
  const newestMs = Math.min(...slow.map(({ ageMs }) => ageMs));
  const recent = measured.filter(({ ageMs }) => ageMs <= newestMs + CONCURRENT_MS);
  const [own, theirs] = way === 'sent' ? (['up', 'down'] as const) : (['down', 'up'] as const);
  const isCertain = recent.length > 1;
  if (!recent.every(isSlowRate) || (!isCertain && way === 'received')) {
    const fast = measured.filter((rate) => !isSlowRate(rate));
    const lines = slow.map(({ node, bitsPerSecond, ageMs }) => ({
      member: toHex(node),
      way: theirs,
      bitsPerSecond,
      isCertain: fast.some((one) => one.ageMs >= ageMs - LATER_MS && one.ageMs <= ageMs + CONCURRENT_MS),
    }));
    // Slow transfers with several members and then a fast one mean that this node's line has recovered.
    const hasRecovered = recent.filter(isSlowRate).length > 1 && !lines.some((line) => line.isCertain);
    return hasRecovered ? [] : lines;
  }
  // Transfers with several members share this node's line.
  const bitsPerSecond = recent.reduce((sum, rate) => sum + rate.bitsPerSecond, 0);
  return bitsPerSecond < SLOW_BITS_PER_SECOND
    ? [{ member: toHex(self), way: own, bitsPerSecond, isCertain }]
    : [];
}

/** Whether this node's own upload explains why copies to other members time out. */
export const hasSlowUpload = ({ node, slowLines = [] }: NodeStatus): boolean =>
  slowLines.some(({ member, way }) => member === node && way === 'up');

/** The warning about slow lines, if there are any. */
export function slowLineWarning({ node, validators, slowLines = [] }: NodeStatus): string | undefined {
  if (slowLines.length === 0) return undefined;
  const lines = slowLines.map(({ member, way, bitsPerSecond, isCertain }) => {
    const name = validators.find(({ id }) => id === member)?.name ?? member.slice(0, 16);
    const whose = member === node ? "This node's line" : `The line of ${name}`;
    const rate = `${way === 'up' ? 'sent' : 'received'} ${member === node ? '' : `${way === 'up' ? 'to' : 'from'} this node `}at ${describeRate(bitsPerSecond)}`;
    return `${whose} is ${isCertain ? '' : 'probably '}slow: it ${rate}.`;
  });
  const caveat = slowLines.every(({ isCertain }) => isCertain)
    ? []
    : ['If it tests well, test the receiving end.'];
  return [...lines, ...caveat, 'Large files take longer to save, copy and open.'].join(' ');
}

const describeRate = (bitsPerSecond: number): string =>
  bitsPerSecond < 500_000
    ? `${Math.round(bitsPerSecond / 1e3)} kbit/s`
    : `${(bitsPerSecond / 1e6).toFixed(1)} Mbit/s`;
