using StreamHouse.Simulation.Runner;

namespace StreamHouse.Simulation.Mixed;

public sealed class MixedScenarioTests
{
    [Fact]
    [Full]
    public void Nothing_is_lost_where_features_meet() => SharedRuns.ShouldHoldUpTo("mixed", 20);

    [Fact]
    [Full]
    public void A_restore_during_an_election_counts_the_records_of_the_tail() =>
        SharedRuns.ShouldHold(MixedScenario.WithoutQueues.Name, 101012101);

    [Fact]
    [Full]
    public void A_group_skips_nothing_if_its_coordinator_hears_late_of_a_split() =>
        SharedRuns.ShouldHold(MixedScenario.WithoutQueues.Name, 109004133);

    [Fact]
    public void A_mirror_stores_no_group_offsets_of_a_history_that_its_source_has_lost() =>
        SharedRuns.ShouldHold(MixedScenario.WithoutQueues.Name, 112003151);

    [Fact]
    [Full]
    public void A_fetch_of_a_deleted_offset_waits_while_its_leader_is_in_doubt() =>
        SharedRuns.ShouldHold(MixedScenario.WithoutQueues.Name, 102000871);

    [Fact]
    public void Workers_repeat_what_they_finished_after_the_checkpoint_that_a_restore_falls_back_to() => SharedRuns.ShouldHold("mixed", 118200798);

    [Fact]
    public void Workers_repeat_what_a_mirror_had_not_copied_if_a_restore_falls_back_to_its_checkpoint() => SharedRuns.ShouldHold("mixed", 123300053);

    [Fact]
    public void A_fetch_that_outlasts_its_servers_stop_gets_an_error_to_retry() => SharedRuns.ShouldHold("mixed", 124105425);

    [Fact]
    public void A_queue_follows_its_source_after_a_failback_although_old_locks_end() => SharedRuns.ShouldHold("mixed", 120100500);

    [Fact]
    public void A_leader_that_has_missed_a_topics_deletion_confirms_no_accept() => SharedRuns.ShouldHold("mixed", 122101041);

    [Fact]
    [Full]
    public void A_redrive_in_a_mirror_delivers_a_scheduled_record_that_the_source_has_trimmed() => SharedRuns.ShouldHold("mixed", 140000183);

    [Fact]
    [Full]
    public void After_a_failback_a_group_gets_the_values_that_stray_records_had_replaced() => SharedRuns.ShouldHold("mixed", 141000766);

    [Fact]
    public void A_reset_takes_a_group_back_in_a_partition_whose_trim_the_source_has_lost() =>
        SharedRuns.ShouldHold(MixedScenario.WithoutQueues.Name, 8090112);

    [Fact]
    public void The_table_counts_the_runs_in_which_both_features_acted()
    {
        PairTable table = new();
        table.Add(new HashSet<Feature> { Feature.Wipe, Feature.Replace, Feature.Split, Feature.Counter });
        table.Add(new HashSet<Feature> { Feature.Wipe });

        string[][] rows =
            [.. table.ToString().Split(Environment.NewLine).Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))];

        rows[2].ShouldBe(["1", "Wipe", "2"]);
        rows[3].ShouldBe(["2", "Replace", "1", "1"]);
        rows[2 + (int)Feature.Counter][2 + (int)Feature.Split].ShouldBe("-");
        string.Join(' ', rows[^1]).ShouldBe("rarest pair: Wipe and Grow, in 0 runs");
    }

    [Fact]
    public void The_ledger_finds_lost_doubled_and_moved_records()
    {
        Ledger ledger = new();
        Written kept = ledger.Make("a"), lost = ledger.Make("a"), excused = ledger.Make("a"), unanswered = ledger.Make("a");
        (kept.Place, lost.Place, excused.Place, excused.IsExcused) = ((0, 0), (0, 1), (0, 2), true);

        ledger.FindMissing("east", [new(kept, 0, 0)]).ShouldBe([lost]);
        Fails(() => ledger.FindMissing("east", [new(unanswered, 0, 3), new(unanswered, 0, 4)]), "a second time");
        Fails(() => ledger.FindMissing("east", [new(kept, 0, 1)]), "at 0/1");
    }

    [Fact]
    public void A_trim_covers_a_record_whose_acknowledgement_comes_later_but_no_later_record()
    {
        Ledger ledger = new();
        Written early = ledger.Make("a");
        ledger.NoteTrim(partition: 0, before: 2);
        Written later = ledger.Make("a");
        (early.Place, later.Place) = ((0, 0), (0, 1));

        ledger.FindMissing("east", []).ShouldBe([later]);
    }

    [Fact]
    public void A_compacted_topic_owes_the_last_committed_record_of_each_key_in_order()
    {
        Ledger ledger = new() { MayCompact = true };
        Written old = ledger.Make("a"), last = ledger.Make("a"), aborted = ledger.Make("a"), other = ledger.Make("b");
        (old.Place, last.Place, aborted.Place, other.Place, aborted.Outcome) = ((0, 0), (0, 1), (0, 2), (0, 3), Outcome.Hidden);

        ledger.FindMissing("east", [new(last, 0, 1)]).ShouldBe([other]);
        ledger.FindMissing("east", [new(old, 0, 0), new(other, 0, 3)]).ShouldBe([last]);
        Fails(() => ledger.FindMissing("east", [new(last, 0, 1), new(old, 0, 0)]), "after record 1");
    }
}
