using StreamHouse.Client;
using StreamHouse.IntegrationTests.Regions;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus scrapes a server with mirrors and active-active topics.</summary>
[Long("It waits for Prometheus's real intervals.")]
public sealed class RegionAlertTests
{
    [Fact]
    public async Task Dashboard_has_data_and_faults_of_links_fire()
    {
        await using RegionRig rig = await TestSite.Busy.With("Regions:StateBytesMax=1024").StartRegionsAsync(2);
        (Region east, Region west) = rig;
        await using PrometheusServer prometheus = new([west.Http]);
        await east.Client.Schemas.ImportAsync(new("east-value", 1, 1, new(SchemaType.Avro, "\"int\"")));
        await west.Client.Schemas.ImportAsync(new("west-value", 1, 1, new(SchemaType.Avro, "\"string\"")));
        foreach (string topic in (string[])["orders", "paused", "forced", "replaced"])
        {
            await east.CreateAsync(topic, "a");
            await west.RunAsync($"mirror create {topic} --link east");
            await west.UntilItHasAsync(topic, "a");
        }
        await west.RunAsync("mirror pause paused");
        await west.RunAsync("mirror promote forced --force");
        await east.RunAsync("produce forced b c");
        await east.RunAsync("topic delete replaced");
        await east.CreateAsync("replaced");
        foreach (Region region in rig.All)
        {
            await region.RunAsync("topic create carts --partitions 1 --regions east,west --merge lww");
            await region.RunAsync($"topic create unequal --partitions 1 --regions east,west --merge {(region == east ? "set" : "counter")}");
        }
        await east.ProduceOverKafkaAsync("carts", new string('k', 1000), "full");

        await west.UntilAsync("replaced", mirror => mirror.State == MirroringState.Diverged);
        await prometheus.UntilAsync("streamhouse_mirror_stray_offsets{topic='forced',link='east'} == 2");
        await prometheus.UntilAsync("streamhouse_mirror_partitions{topic='orders',link='east',state='copying'} == 1");
        await prometheus.UntilAsync("streamhouse_mirror_lag_seconds{topic='orders'} == 0 and streamhouse_mirror_lag_offsets == 0");
        await prometheus.UntilAsync("streamhouse_region_partitions{topic='unequal',state='failed'} == 1");
        await prometheus.UntilAsync("streamhouse_region_state_bytes > 1000 and on () streamhouse_link_received_bytes_total{link='east'} > 1000");
        await prometheus.UntilAsync("streamhouse_registry_missing_versions == 1");
        await east.StopAsync();

        foreach (string query in Dashboards.ReadQueries("regions.json"))
        {
            await prometheus.UntilAsync(query);
        }
        await prometheus.UntilFiresAsync("RegionStateFull", west.Http);
        await prometheus.UntilFiresAsync("SchemasMissing");
        (string Alert, string Topic)[] alerts =
        [
            ("MirrorStopped", "replaced"), ("StrayOffsets", "forced"), ("RegionStopped", "unequal"), ("MirrorLagging", "orders"),
            ("RegionLagging", "carts"), ("MirrorOffsetsOld", "orders"),
        ];
        foreach ((string alert, string topic) in alerts)
        {
            await prometheus.UntilAsync($"ALERTS{{alertname='StreamHouse{alert}',alertstate='firing',topic='{topic}',link='east'}}");
        }
        await prometheus.UntilAsync("streamhouse_mirror_lag_seconds{topic='paused'} > 10 unless on (topic) ALERTS");

        await east.StartAsync();
        await prometheus.UntilAsync("absent(ALERTS{topic=~'orders|carts'}) and on () min(up) == 1");
    }
}
