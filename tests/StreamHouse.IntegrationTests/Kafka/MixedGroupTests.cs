using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>The .NET client and librdkafka in one group. Whichever leads, both understand the assignments.</summary>
public sealed class MixedGroupTests
{
    private const string Topic = "load";
    private const int Partitions = 12;

    private readonly GroupLedger _group = new();
    private readonly AuditLedger _log = new();

    [Theory]
    [InlineData(AssignmentStrategy.Range, "range", true)]
    [InlineData(AssignmentStrategy.RoundRobin, "roundrobin", false)]
    [InlineData(AssignmentStrategy.CooperativeSticky, "cooperative-sticky", true)]
    [InlineData(AssignmentStrategy.CooperativeSticky, "cooperative-sticky", false)]
    public async Task Dotnet_and_librdkafka_share_a_group_whoever_leads(AssignmentStrategy strategy, string name, bool dotnetLeads)
    {
        await KafkaTools.RequireAsync();
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await using (DotnetClient admin = new(server.Grpc.ToString()))
        {
            await admin.CreateTopicAsync(Topic, Partitions);
        }
        await using Flood flood = await Flood.StartAsync(ClientProcess.StartConfluent(server.Kafka), _log, 0, Topic, Partitions, Flood.Never);
        DotnetGroupMember? dotnet = dotnetLeads ? JoinDotnet("dotnet") : null;
        await Eventually.TrueAsync(() => dotnet is null || dotnet.Owned.Count == Partitions, "The .NET member is alone.");
        await using GroupMember other = await GroupMember.JoinAsync(
            "confluent", ClientProcess.StartConfluent(server.Kafka), _group, "mixed", Topic, name, sessionMs: 30_000);
        await Eventually.TrueAsync(() => other.Owned.Count == (dotnet is null ? Partitions : Partitions / 2), "librdkafka's member has its share.");
        await using DotnetGroupMember first = dotnet ?? JoinDotnet("dotnet");
        await Eventually.TrueAsync(() => first.Owned.Count == Partitions / 2 && other.Owned.Count == Partitions / 2, "Two share evenly.");
        await using DotnetGroupMember second = JoinDotnet("second");
        await Eventually.TrueAsync(
            () => new[] { first.Owned.Count, other.Owned.Count, second.Owned.Count }.All(count => count == Partitions / 3), "Three share evenly.");
        await first.DisposeAsync();
        await Eventually.TrueAsync(
            () => other.Owned.Count == Partitions / 2 && second.Owned.Count == Partitions / 2, "The two that stay share evenly.");

        await flood.StopAsync();
        await Eventually.TrueAsync(
            () => _group.Delivered.Select(d => (d.Partition, d.Offset)).Distinct().Count() >= _log.Acknowledged, $"All {_log.Acknowledged} records come.");
        _log.Faults.ShouldBeEmpty();
        await other.LeaveAsync();
        await Eventually.TrueAsync(() => second.Owned.Count == Partitions, "The last one has everything.");
        await second.DisposeAsync();
        _group.DoubleOwnerships().ShouldBeEmpty();

        DotnetGroupMember JoinDotnet(string member) => new(member, server.Grpc, _group, "mixed", Topic, strategy);
    }
}
