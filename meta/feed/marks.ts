// What `cfha feed` and `cfha upgrade-postgres` leave in a database for each other. These texts are a stored format.

/** The start of the comment on a feed's subscription. A `FeedRecord` follows, as JSON. */
export const feedRecordPrefix = 'cfha feed: ';

/**
 * The comment on a publication or role that cfha has created. `cfha feed remove` drops only objects with this comment.
 */
export const creationComment = 'created by cfha feed';

/**
 * A setting of a region's database after a major upgrade: the new system identifier, the former one, and the former
 * timeline.
 */
export const upgradeSetting = 'cfha.upgrade';
