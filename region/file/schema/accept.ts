// Declares the key `accept` of a region or sites file. A retired code is read as the one that has replaced it.
import * as z from 'zod';
import { formatSuggestion, oneOf, registerExpectedValue, valueList } from '../../../lib/config-file/values.ts';
import { findClosestWord } from '../../../lib/host/did-you-mean.ts';
import { acceptableCodes, differenceIdPattern, retiredAcceptableCodes, translateAcceptedCode } from '../../messages.ts';

const [firstCode = '', ...moreCodes] = [...acceptableCodes, ...retiredAcceptableCodes];
const acceptedText = 'the code of a warning or a note, or the id of a difference';
const describeAcceptable = ({ input }: { input?: unknown }): string =>
  acceptedText + formatSuggestion(findClosestWord(String(input), acceptableCodes));
const accepted = registerExpectedValue(
  z.union([oneOf([firstCode, ...moreCodes]), z.string().regex(differenceIdPattern, { error: describeAcceptable })], {
    error: describeAcceptable,
  }),
  acceptedText,
);

export const acceptSchema = valueList(accepted, 'a list of codes', [0, 100])
  .overwrite((codes) => codes.flatMap(translateAcceptedCode))
  .default([]);
