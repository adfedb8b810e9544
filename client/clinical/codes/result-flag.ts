/** `critical` is the urgent level: the laboratory marked the value as critical, or it is past the patient's urgent limits. */
export type ResultFlag = 'critical' | 'high' | 'low' | 'abnormal' | 'above-therapeutic' | 'below-therapeutic';
