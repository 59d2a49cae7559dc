import { declareText } from '../../options/values.ts';
import { changeOptions } from '../../options/shared.ts';

/** `cfha sites` accepts this option for all its commands. A command that reads the value declares the option too. */
export const configOption = {
  ...declareText('File that describes the pair'),
  default: '/etc/cfha/global.yaml',
} as const;

export const siteChangeOptions = { ...changeOptions, config: configOption } as const;
