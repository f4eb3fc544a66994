"""A total and a foreign key hold through schema changes, refreshes and TRUNCATE on all nodes (helpers/invariants.py).

CAIRN_SEED repeats the clients' choices. CLUSTER_INVARIANT_ROUNDS is how often the disks fill up."""
import os
import random

from cairntest import processes
from cairntest.check import equal, say, soak, test
from cairntest.processes import Cluster, until
from helpers.full_disk import accepts_writes, disk_full, fill_disks, in_a_namespace
from helpers.invariants import CHANGES, COPIES, Campaign

ROUNDS = int(os.environ.get("CLUSTER_INVARIANT_ROUNDS", "1"))


def run_campaign(cluster, act):
    seed = int(os.environ.get("CAIRN_SEED", random.randrange(1 << 30)))
    say(f"CAIRN_SEED={seed}")
    with Campaign(cluster, seed) as campaign:
        act(campaign)
    say(f"steps and refusals: {dict(campaign.counts.most_common())}")
    equal({}, dict(campaign.violations), f"{sum(campaign.violations.values())} violations")
    code, text = cluster.cairn("check")
    equal(0, code, text)


@test
def every_copy_shows_the_total_and_no_child_lacks_its_parent():
    with Cluster() as cluster:
        run_campaign(cluster, lambda campaign: campaign.await_more(
            copy_accounts=2 * len(COPIES), transfer=20, add_family=5, truncate_families=5, replace_function=5,
            change_schema=5))


def fill_and_free(campaign, disks):
    for _ in range(ROUNDS):
        campaign.await_more(copy_accounts=5 * len(COPIES), change_schema=sum(map(len, CHANGES)))
        campaign.refill_queue()
        campaign.disks_may_be_full = True
        ballasts = fill_disks(campaign.cluster, disks)
        campaign.await_more(add_family=200, truncate_families=200)
        for ballast in ballasts:
            ballast.drop()
        until("writes resume", lambda: all(map(accepts_writes, campaign.cluster.nodes)), 120, 0.5)


@soak("CLUSTER_INVARIANT_ROUNDS")
def the_total_and_the_foreign_key_hold_on_disks_that_are_full_at_times():
    if processes.mount_small(1) is None:
        return in_a_namespace("the_total_and_the_foreign_key_hold_on_disks_that_are_full_at_times", ROUNDS * 600)
    disk_full([512] * 3, lambda cluster, disks: run_campaign(cluster, lambda campaign: fill_and_free(campaign, disks)),
              ["--retention=10s"])
