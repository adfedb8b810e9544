import { BASE64URL, text } from '../wire-shape.ts';

export const hex32 = text({ pattern: /^[0-9a-f]{64}$/ });
export const base64Url = text({ pattern: BASE64URL });
export const cidText = text({ pattern: /^b[a-z2-7]{20,120}$/ });
