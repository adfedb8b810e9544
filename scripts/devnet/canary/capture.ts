import type { ScanResult } from './scan-files.ts';
import type { Needle } from './needles.ts';

/** A running capture of the loopback interface. */
export interface PacketCapture {
  file: string;
  /** The program that captures. */
  by: string;
  /** Ends the capture and searches what it wrote. `dropped` counts packets that the kernel lost, when it says. */
  finish(needles: readonly Needle[]): Promise<ScanResult & { dropped: number | undefined }>;
  end(): Promise<void>;
}

/** Reports that traffic is not checked: a capture of the interface would record other programs too. */
export function startCapture(_file: string, _control: string): Promise<PacketCapture | { skipped: string }> {
  return Promise.resolve({ skipped: 'traffic is not recorded' });
}
