"""Nodes die by SIGKILL, or freeze, while clients write through all of them; then all three die at once.

What is checked: every acknowledged row is there, none is there twice, transactions are whole, no read is stale,
and every replica, once it leads, gives the same answer. What is measured: the time without a successful write after
the leader's death.
"""
from cairntest.check import test
from cairntest.processes import Cluster
from helpers.failover import ROUNDS, Campaign


@test
def nothing_acknowledged_is_lost_when_nodes_are_killed():
    with Cluster() as cluster:
        campaign = Campaign(cluster)
        campaign.start()
        for number in range(1, ROUNDS + 1):
            campaign.round(number)
        campaign.end()
        assert not campaign.books.problems, "\n".join(campaign.books.problems[:10])
        campaign.check_rows()
        campaign.check_checksums()
        campaign.check_gaps()


@test
def a_leader_that_was_frozen_never_answers_with_what_is_old():
    with Cluster() as cluster:
        campaign = Campaign(cluster, readers_per_node=3)
        campaign.start()
        for number in range(1, ROUNDS // 2 + 1):
            campaign.freeze_round(number)
        campaign.stop()
        assert not campaign.books.problems, "\n".join(campaign.books.problems[:10])
        campaign.check_rows()
