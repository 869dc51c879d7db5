using System.Net;
using System.Net.Sockets;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>Clients that open connections without end must not take the descriptors that the server needs for its files.</summary>
public sealed class DescriptorTests
{
    private const int Flood = 700;
    private const int DescriptorsMax = 512;

    // The server reserves 160 descriptors for files. The records of this test need fewer than 100.
    private const int Spare = 60;

    [Theory]
    [InlineData("kafka")]
    [InlineData("grpc")]
    [InlineData("http")]
    [Long("It keeps both cores busy for long.")]
    public async Task Server_with_few_descriptors_survives_a_flood_of_connections_and_goes_on_writing(string port)
    {
        await using ServerProcess server = await TestSite.Busy
            .With("LocalUploads:FlushInterval=200ms", "NodeLog:FileBytes=1060864")
            .StartProcessAsync(shell: $"ulimit -n {DescriptorsMax}");
        server.Log.ShouldContain($"The limit of open files is {DescriptorsMax}");
        await Traffic.CreateAsync(server, "a");
        IPEndPoint target = IPEndPoint.Parse(port switch
        {
            "kafka" => server.Kafka,
            "grpc" => server.Grpc.Authority,
            _ => server.Http.Authority,
        });

        Socket[] flood = [.. Enumerable.Range(0, Flood).Select(static _ => new Socket(SocketType.Stream, ProtocolType.Tcp))];
        using DescriptorPeak peak = new(server.Id);
        try
        {
            await Task.WhenAll(flood.Select(socket => socket.ConnectAsync(target)));
            if (port != "grpc")
            {
                // New log files and objects are needed while the flood lasts. Each record takes 4 KiB of the log.
                await ProduceAsync(server, "during", Tier.IsLong ? 5_000 : 600);
            }
            TestContext.Current.TestOutputHelper!.WriteLine($"At most {peak.Max} descriptors");
            peak.Max.ShouldBeLessThan(DescriptorsMax - Spare, "refused connections use the descriptors that are reserved for files");
        }
        finally
        {
            Array.ForEach(flood, static socket => socket.Dispose());
        }

        await ProduceAsync(server, "after", 100);
        (await Traffic.ReadAsync(server, "a")).TakeLast(100).ShouldBe(Traffic.Values("after", 100));
    }

    private static async Task ProduceAsync(ServerProcess server, string prefix, int records)
    {
        try
        {
            await Traffic.ProduceAsync(server, "a", prefix, records);
        }
        catch (StreamHouseException e)
        {
            Assert.Fail($"{e.Message}\n{server.Log}");
        }
    }
}
