// Sets `region_rows` in a feed file.
import { editFeedFile } from '../../../harness/feed/command.ts';
import { describeRegion, type Deployment } from '../application/deployment.ts';

export function stateRegionRows(feed: Deployment, conditions: (region: number) => object): void {
  editFeedFile(feed, {
    regions: feed.regions.map((region) => ({ ...describeRegion(region), region_rows: conditions(region.number) })),
  });
}
