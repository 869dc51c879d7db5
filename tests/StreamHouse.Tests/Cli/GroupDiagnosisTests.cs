using StreamHouse.Cli.Groups;
using StreamHouse.Client;

namespace StreamHouse.Tests.Cli;

/// <summary>The group reads two partitions. At the first sample, both end at 100, and the group has committed 50.</summary>
public sealed class GroupDiagnosisTests
{
    [Theory]
    [InlineData(0, 50, 100, 50, 100, "no members, so no consumer reads t:0,1")]
    [InlineData(2, 100, 100, 50, 100, "Member m1 (client app on host) owns t:1, but has committed nothing")]
    [InlineData(1, 200, 200, 50, 200, "owns t:1, but has committed nothing")]
    [InlineData(1, 60, 200, 50, 200, "200 records arrived while they committed 10 records. The group has 1 member for 2 partitions.")]
    [InlineData(2, 60, 200, 60, 200, "Add partitions")]
    [InlineData(2, 60, 900, 100, 101, "Most records go to t/0")]
    public void Each_cause_is_the_only_finding(int members, long committed0, long end0, long committed1, long end1, string finding) =>
        GroupDiagnosis.Of(First(members), Sample(members, (committed0, end0), (committed1, end1)))
            .Findings.ShouldHaveSingleItem().ShouldContain(finding);

    [Theory]
    [InlineData(100, 100)] // has read everything
    [InlineData(80, 110)] // catches up
    [InlineData(300, 400)] // is just before its next commit
    public void A_healthy_group_has_no_finding(long committed, long end) =>
        GroupDiagnosis.Of(First(1), Sample(1, (committed, end), (committed, end))).Findings.ShouldBeEmpty();

    [Fact]
    public void A_rebalance_between_the_samples_is_not_blamed_on_a_member()
    {
        GroupSample first = First(1);

        GroupDiagnosis.Of(first, first with { Group = first.Group with { Generation = 4 } })
            .Findings.ShouldHaveSingleItem().ShouldContain("rebalances (generation 1, then 4)");
    }

    [Fact]
    public void A_child_that_waits_for_its_parent_is_not_blamed_on_the_subscriptions()
    {
        GroupSample first = First(1), second = Sample(1, (80, 100), (50, 100));
        second = new(
            second.Group with { Waiting = [new(new("t", 1), Parent: 0, SplitOffset: 90)] },
            [second.Partitions[0], second.Partitions[1] with { Owner = null }]);

        GroupDiagnosis.Of(first, second).Findings.ShouldHaveSingleItem().ShouldEndWith("until the group has committed offset 90 in partition 0.");
    }

    private static GroupSample First(int members) => Sample(members, (50, 100), (50, 100));

    private static GroupSample Sample(int members, params (long Committed, long End)[] partitions)
    {
        ConsumerGroupMember[] all = [.. Enumerable.Range(0, members).Select(i => new ConsumerGroupMember($"m{i}", null, "app", "host", []))];
        return new GroupSample(
            new ConsumerGroupDetails("g", members == 0 ? ConsumerGroupState.Empty : ConsumerGroupState.Stable, "consumer", "range", 1, "", all),
            [
                .. partitions.Select((p, i) => new PartitionLag(
                    new("t", i), p.Committed, 0, p.End, p.End - p.Committed, members == 0 ? null : all[i % members].MemberId)),
            ]);
    }
}
