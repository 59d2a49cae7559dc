// Names the settings that an upgrade takes over.
import { inheritedNames } from '../../../lib/postgres/second-server/settings.ts';

/** The settings that the new server takes from the old one, besides those with a dot in their names. */
export const upgradedNames: readonly string[] = [...inheritedNames, 'default_text_search_config'];
