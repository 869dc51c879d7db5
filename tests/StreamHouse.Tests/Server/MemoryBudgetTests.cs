using System.Globalization;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Records.Compression;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;

namespace StreamHouse.Tests.Server;

public sealed class MemoryBudgetTests(ITestOutputHelper output)
{
    public static TheoryData<int> Containers => [512, 513, 640, 768, 1024, 2048, 3072, 4096, 5462, 6144, 8192, 65_536];

    [Theory]
    [MemberData(nameof(Containers))]
    public void All_shares_together_fit_into_the_heap(int mebibytes)
    {
        long heap = HeapOf(mebibytes);

        // A very large process has more turns than the share pays for. They take memory that no share has.
        double unpacking = UnpackingTurns.CountIn(heap) * 1.5 * LimitOf("Broker:DecompressedBatchBytesMax", heap);
        double beyondShare = Math.Max(0, unpacking - LimitOf(MemoryBudget.Unpacking.Name, heap));

        double sum = MemoryBudget.Shares.Sum(share => LimitOf(share.Name, heap) * share.Weight) + beyondShare;

        output.WriteLine($"{sum / (1 << 20):F1} of {heap >> 20} MiB, with {LimitOf("Topics:PartitionsMax", heap)} partitions");
        sum.ShouldBeLessThanOrEqualTo(heap);
    }

    [Theory]
    [MemberData(nameof(Containers))]
    public void What_has_no_share_fits_into_the_shares_that_count_it(int mebibytes)
    {
        long Limit(string name) => LimitOf(name, HeapOf(mebibytes));

        Limit("Grpc:RequestMessageBytesMax").ShouldBeLessThanOrEqualTo(Math.Min(Limit("Grpc:BuffersBytesMax"), Limit("Grpc:RequestsBytesMax")));
        Limit("Http:BodyBytesMax").ShouldBeLessThanOrEqualTo(Limit("Http:BodiesBytesMax"));
        long requests = Limit("Kafka:RequestsBytesMax") + Limit(MemoryBudget.LargeRequest.Name);
        Limit("Tail:WaitingBytesMax").ShouldBeLessThanOrEqualTo(requests);
        Limit("Broker:PooledBytesMax").ShouldBeLessThanOrEqualTo(requests + Limit("Tail:UntieredBytesMax") + Limit("Tail:RetainedBytesMax") + 3);
    }

    [Theory]
    [MemberData(nameof(Containers))]
    public void The_send_buffers_of_all_listeners_fit_beside_the_heap(int mebibytes)
    {
        long heap = HeapOf(mebibytes);
        string[] listeners = ["Kafka:ConnectionsMax", "ConnectionsMax", MemoryBudget.GrpcConnections.Name];

        long unsent = listeners.Sum(name => Enumerable.Range(1, (int)LimitOf(name, heap)).Sum(open => (long)SendBuffers.UnsentBytesOf(open, heap)));

        unsent.ShouldBeLessThanOrEqualTo(((long)mebibytes << 20) - heap);
    }

    [Theory]
    [MemberData(nameof(Containers))]
    public void A_server_recovers_the_fullest_node_log_of_release_0_6(int mebibytes)
    {
        long heap = HeapOf(mebibytes);
        long untieredBefore = MemoryShares.AutomaticBytesOf(heap) * 144 / 512;

        TailOptions tail = new() { UntieredBytesMax = LimitOf("Tail:UntieredBytesMax", heap) };

        tail.RecoveredBytesMax.ShouldBeGreaterThanOrEqualTo(untieredBefore + BufferPool.RentBytesMax);
    }

    [Theory]
    [InlineData("Tail:UntieredBytesMax")]
    [InlineData("Quorum:UntieredBytesMax")]
    [InlineData("Kafka:RequestsBytesMax")]
    [InlineData("Kafka:FetchesBytesMax")]
    public void Records_flow_at_full_speed_in_a_container_of_2_GiB(string setting) =>
        LimitOf(setting, HeapOf(2048)).ShouldBe(LimitOf(setting, HeapOf(65_536)));

    [Fact]
    public void A_small_server_takes_the_largest_request_of_Kafkas_clients_but_not_whole()
    {
        MemoryShares.DefaultOf(ProgramFeatures.Settings.Find("Kafka:RequestBytesMax")!, 192 << 20, HeapOf(512)).ShouldBeNull();
        MemoryShares.DefaultOf(ProgramFeatures.Settings.Find("Kafka:WholeRequestBytesMax")!, 192 << 20, HeapOf(512)).ShouldBe(12 << 20);
    }

    [Fact]
    public void A_large_process_has_the_documented_defaults()
    {
        MemoryShare[] settings = [.. MemoryBudget.Shares.Where(share => !share.Name.Contains(' ') && share != MemoryBudget.Unpacking)];

        settings.Select(share => LimitOf(share.Name, MemoryBudget.UsualBytes).ToString(CultureInfo.InvariantCulture))
            .ShouldBe(settings.Select(share => ProgramFeatures.Settings.Find(share.Name)!.DefaultText));
    }

    [Fact]
    public void The_manual_has_each_share()
    {
        string page = File.ReadAllText(Repository.PathOf("docs/internals/faults.md")).Replace("`", "", StringComparison.Ordinal);

        MemoryBudget.Shares.Select(share => $"| {share.Name} | {Format(share.Small)} | {Format(share.Usual)} |").Where(row => !page.Contains(row))
            .ShouldBeEmpty();

        static string Format(long limit) => limit % (1 << 20) == 0 ? $"{limit >> 20} MiB" : limit.ToString("N0", CultureInfo.InvariantCulture);
    }

    private static long HeapOf(int containerMebibytes) => ((long)containerMebibytes << 20) * 3 / 4;

    // The value that a server gets, after the setting's own range.
    private static long LimitOf(string name, long heap) => ProgramFeatures.Settings.Find(name) is { } setting
        ? MemoryShares.DefaultOf(setting, MemoryShares.AutomaticBytesOf(heap), heap)!.Value
        : MemoryBudget.LimitOf(MemoryBudget.Shares.Single(share => share.Name == name), heap);
}
