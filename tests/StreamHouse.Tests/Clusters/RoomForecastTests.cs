using StreamHouse.Broker.Health;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Tests.Clusters;

public sealed class RoomForecastTests
{
    private const long Gib = 1L << 30;

    private readonly RoomForecast _forecast = new(TimeProvider.System);
    private readonly RosterBook _book = new(
        new NodeOptions { Name = "a", Address = "a", Seeds = [] }, folder: null,
        new NodeRecord(Guid.Empty, "a", FolderStage.Ready) { Roster = new(1, new(Voters: 3, Copies: 3), ClusterPhase.Serving, []) }, Guid.Empty,
        static _ => { });

    // A short forecast drops all checkpoints, and ends running backups.
    [Fact]
    public void The_stop_of_a_node_with_a_large_disk_is_no_loss_of_room()
    {
        IsShortWith(1000 * Gib, 1000 * Gib, 100 * Gib).ShouldBeFalse();

        IsShortWith(null, 1000 * Gib, 100 * Gib).ShouldBeFalse();
        IsShortWith(null, 940 * Gib, 40 * Gib).ShouldBeTrue();
    }

    // Null stands for a node that is down.
    private bool IsShortWith(params long?[] freeBytes)
    {
        _book.News = new("a", [.. freeBytes.Select((free, i) => new NodeReport(i, "", "", NodeState.Member) { IsLive = free > 0, FreeBytes = free })]);
        _forecast.Note(new ReplicatedObjectStore(null!, null!, null, null!, _book).Room);
        return _forecast.IsShort;
    }
}
