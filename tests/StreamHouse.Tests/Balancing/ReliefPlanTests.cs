using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Elasticity.Balancing;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Balancing;

public sealed class ReliefPlanTests
{
    [Fact]
    public void An_overloaded_agent_gives_partitions_to_all_idle_ones_and_says_why()
    {
        ReliefPlan plan = new PaperFleet(3).Lead(1, 100, 100, 100, 100, 100, 100).Plan();

        plan.Steps.Select(step => step.To).ShouldBe(["n2", "n3", "n2", "n3"]);
        plan.Rows.Select(row => row.Agent).ShouldBe(["n2", "n3", "n2", "n3"]);
        plan.Steps[0].Reason.ShouldBe(
            "'n1' has a load of 600.0 KiB/s, 200 % above the mean. The plan leaves it 200.0 KiB/s, and 'n2' 200.0 KiB/s.");
    }

    [Fact]
    public void Small_partitions_move_instead_of_a_large_one_that_would_overload_its_target()
    {
        ReliefPlan plan = new PaperFleet(3).Lead(1, 400, 100, 100, 100, 100, 100, 100).Lead(2, 400).Lead(3, 400).Plan();

        plan.Steps.Select(step => step.BytesPerSecond >> 10).ShouldBe([100, 100, 100, 100]);
    }

    [Theory]
    [InlineData(new[] { 1000 })]
    [InlineData(new[] { 1000, 50, 50 })]
    public void Nothing_moves_unless_the_agent_loses_a_tenth_and_its_targets_stay_below_that(int[] rates)
    {
        ReliefPlan plan = new PaperFleet(3).Lead(1, rates).Plan();

        plan.Steps.ShouldBeEmpty();
        plan.Unhelped.ShouldHaveSingleItem().Load.ShouldBe(rates.Sum() << 10);
    }

    [Fact]
    public void Even_and_small_loads_need_no_relief_and_capacity_counts()
    {
        new PaperFleet(2).Lead(1, 60, 59).Lead(2, 81).Picture().ExplainRest()!.ShouldContain("even");
        new PaperFleet(2).Lead(1, 5, 5).Picture().ExplainRest()!.ShouldContain("Balance:IdleBytesPerSecond");

        PaperFleet unequal = new PaperFleet(2).Lead(1, 100, 100).Lead(2, 100, 100);
        unequal.Nodes[1] = unequal.Nodes[1] with { Session = unequal.Nodes[1].Session with { Capacity = 3 } };
        unequal.Plan().Steps.Select(step => step.To).ShouldBe(["n2"]);
    }

    [Fact]
    public void Pinned_and_lately_moved_partitions_stay_and_a_draining_agent_gets_none()
    {
        PaperFleet fleet = new PaperFleet(3).Lead(1, 100, 100, 100);
        fleet.Nodes[1] = fleet.Nodes[1] with { IsDraining = true };
        fleet.Rows[0] = fleet.Rows[0] with { PreferredAgent = "n1" };
        fleet.History.AddRange([MoveOf(fleet.Rows[1], minutesAgo: 9), MoveOf(fleet.Rows[2], minutesAgo: 11)]);

        fleet.Plan().Steps.Select(step => (step.TopicName, step.To)).ShouldBe([("t2", "n3")]);
    }

    [Fact]
    public void Leaders_of_quorum_partitions_move_to_current_voters_before_any_replica_does()
    {
        PaperFleet fleet = new PaperFleet(3).Replicate([1, 2, 3], 100, 100, 100);
        fleet.Plan().Steps.Select(step => (step.Action, step.To)).ShouldBe([(BalanceStepKind.MoveLeader, "n2"), (BalanceStepKind.MoveLeader, "n3")]);

        fleet.Rows[0] = fleet.Rows[0] with { Replicas = fleet.Rows[0].Replicas! with { Lagging = [2] } };
        fleet.Plan().Steps.Single(step => step.TopicName == "t0").To.ShouldBe("n3");
    }

    [Fact]
    public void Replicas_move_when_no_leader_helps_and_two_at_most_for_each_agent()
    {
        PaperFleet fleet = Crowded();

        ReliefPlan plan = fleet.Plan();

        plan.Steps.ShouldNotBeEmpty();
        plan.Steps.ShouldAllBe(step => step.Action == BalanceStepKind.MoveReplica);
        plan.Steps.SelectMany(step => new[] { step.From, step.To! }).CountBy(agent => agent).Max(count => count.Value).ShouldBe(2);
        plan.Rows.ShouldAllBe(row => row.Replicas!.Replicas.Step == MoveStep.Waiting && row.Replicas.Replicas.Wanted.Count == 3);
    }

    [Fact]
    public void No_replica_leaves_an_operators_list_or_its_zone_or_moves_before_the_numbers_are_even()
    {
        (PaperFleet pinned, PaperFleet zoned, PaperFleet uneven) = (Crowded(), Crowded(), Crowded());
        for (int i = 0; i < 6; i++)
        {
            pinned.Rows[i] = pinned.Rows[i] with { Replicas = pinned.Rows[i].Replicas! with { IsPinned = true } };
            zoned.Nodes[i] = zoned.Nodes[i] with { Session = zoned.Nodes[i].Session with { Zone = $"zone{(i < 3 ? i : 0)}" } };
        }
        uneven.Rows.RemoveRange(6, 6);

        pinned.Plan().Steps.ShouldBeEmpty();
        zoned.Plan().Steps.Select(step => step.From).Distinct().ShouldBe(["n1"]);
        uneven.Plan().Steps.ShouldBeEmpty();
    }

    [Fact]
    public void The_moves_that_even_out_the_numbers_of_replicas_leave_the_balancers_rows_alone()
    {
        PaperFleet fleet = new PaperFleet(4).Replicate([1, 2, 3], 1, 1, 1, 1);
        MovePlan.Balance(fleet.View).ShouldNotBeEmpty();

        for (int i = 0; i < 4; i++)
        {
            fleet.Rows[i] = fleet.Rows[i] with { BalancedAgent = "n1" };
        }

        MovePlan.Balance(fleet.View).ShouldBeEmpty();
    }

    [Fact]
    public void The_balancer_waits_for_missing_old_and_outdated_reports_and_for_replicas()
    {
        PaperFleet fleet = new PaperFleet(2).Lead(1, 100, 100, 100).Replicate([2], 0);
        List<ReportedLoad> before = fleet.Report();
        (fleet.Picture().ExplainRest() ?? fleet.Picture().ExplainWait()).ShouldBeNull();
        fleet.Picture([before[0]]).ExplainRest()!.ShouldContain("report of 'n2'");
        fleet.Picture([before[0], before[1] with { Age = TimeSpan.FromMinutes(2) }]).ExplainRest()!.ShouldContain("report of 'n2'");

        fleet.Rows[0] = fleet.Rows[0] with { BalancedAgent = "n2" };
        fleet.History.Add(MoveOf(fleet.Rows[0], minutesAgo: 0));
        fleet.Picture().ExplainWait().ShouldNotBeNull("The partition has not moved yet.");
        fleet.Rows[0] = fleet.Rows[0] with { Holder = PaperFleet.IdOf(2), Epoch = 2 };
        fleet.Picture([fleet.Report()[0], before[1]]).ExplainWait().ShouldNotBeNull("The target's report is from before the move.");
        fleet.Picture().ExplainWait().ShouldBeNull();

        fleet.Rows[3] = fleet.Rows[3] with { Replicas = fleet.Rows[3].Replicas!.MoveTo([1], 1) };
        fleet.Picture().ExplainWait()!.ShouldContain("replicas come first");
    }

    [Fact]
    public void A_choice_moves_only_its_partition_and_counts_only_while_its_agent_can_lead_and_all_servers_follow()
    {
        PaperFleet fleet = new PaperFleet(3).Lead(1, new int[30]).Replicate([1, 2], 0);
        string[] normal = Leaders(fleet);
        int moved = Array.IndexOf(normal, "n1");
        fleet.Rows[moved] = fleet.Rows[moved] with { BalancedAgent = "n2" };
        fleet.Rows[30] = fleet.Rows[30] with { BalancedAgent = "n2" };
        Leaders(fleet).ShouldBe(normal.Select((agent, i) => i == moved || i == 30 ? "n2" : agent));

        fleet.Rows[30] = fleet.Rows[30] with { BalancedAgent = "n3" };
        Leaders(fleet)[30].ShouldBe("n1", "n3 is no voter.");
        fleet.Balance = "off";
        Leaders(fleet).ShouldBe(normal);
        fleet.Balance = "load";
        fleet.Nodes[1] = fleet.Nodes[1] with { IsDraining = true };
        Leaders(fleet).ShouldNotContain("n2");
    }

    private static string[] Leaders(PaperFleet fleet)
    {
        Dictionary<TopicPartition, ClusterNode> assigned = Assignment.Compute(fleet.View);
        return [.. fleet.Rows.Select(row => assigned[row.Partition].AgentId)];
    }

    // Three agents share all busy partitions evenly. Three others hold as many idle ones.
    private static PaperFleet Crowded() => new PaperFleet(6)
        .Replicate([1, 2, 3], 100, 100).Replicate([2, 3, 1], 100, 100).Replicate([3, 1, 2], 100, 100).Replicate([4, 5, 6], new int[6]);

    private static StoredStep MoveOf(Lease row, int minutesAgo) =>
        new(1, new(BalanceStepKind.MovePartition, row.Partition, "t", "n2", "n1", 1, ""), default, TimeSpan.FromMinutes(minutesAgo));
}
