using StreamHouse.Broker;
using StreamHouse.Hosting.Settings;
using StreamHouse.Replication.Ports;
using StreamHouse.Services.Budgets;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Holding;

public sealed class HolderMemoryTests
{
    [Theory]
    [InlineData("Cluster:ReplaceAfter=1h", 12, 8, 60)]
    [InlineData("Cluster:ReplaceAfter=1h Quorum:ReplaceAfter=10m Tail:RetainedBytesMax=50331648", 48, 8, 10)]
    [InlineData("Role=Api", 48, 32, 10)]
    public void Holder_has_shorter_tails_unless_its_settings_say_otherwise(string settings, long tailMebibytes, int flushMebibytes, double minutes)
    {
        using ClusterSite site = TestSite.WithoutRetention.CreateClusterSite(voters: 1);

        BrokerOptions options = EngineOptions.From(site.SurroundingsOf("a", ["MemoryBytesMax=536870912", .. settings.Split(' ')]).Settings);

        (options.Tail.RetainedBytesMax >> 20, options.LocalUploads.FlushBytes >> 20, options.Quorum.ReplaceAfter.TotalMinutes)
            .ShouldBe((tailMebibytes, flushMebibytes, minutes));
    }

    [Fact]
    public async Task Arrays_of_objects_have_one_user_at_a_time_and_few_stay_idle()
    {
        ObjectArrays pool = new(MemoryBudget.AdvisedBytes);
        await Task.WhenAll(Enumerable.Range(1, 4).Select(user => Task.Run(async () =>
        {
            for (int i = 0; i < 500; i++)
            {
                byte[] array = pool.Rent((1 + user) << 20);
                array[0] = (byte)user;
                await Task.Yield();
                array[0].ShouldBe((byte)user);
                pool.Return(array);
            }
        })));

        byte[][] large = [.. Enumerable.Range(0, 3).Select(_ => pool.Rent(20 << 20))];
        Array.ForEach(large, array => pool.Return(array));
        large.Count(_ => large.Contains(pool.Rent(20 << 20))).ShouldBe(2);
    }

    [Fact]
    public void After_a_burst_a_small_node_keeps_fewer_arrays()
    {
        ObjectArrays arrays = new(MemoryBudget.SmallBytes);

        byte[][] burst = [.. Enumerable.Range(0, 10).Select(_ => arrays.Rent(4 << 20))];
        Array.ForEach(burst, array => arrays.Return(array));

        burst.Count(_ => burst.Contains(arrays.Rent(4 << 20))).ShouldBe(4);
    }
}
