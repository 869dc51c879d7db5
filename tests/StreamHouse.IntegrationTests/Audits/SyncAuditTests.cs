using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Checks the order of the server's system calls: data is synced before it is acknowledged, and before anything that it replaces is released.
/// </summary>
public sealed class SyncAuditTests
{
    private const int Records = 40;

    // strace truncates both the start and the duration of a call to whole microseconds.
    private const decimal Resolution = 0.000002m;

    [Fact]
    public async Task Acknowledgement_leaves_after_the_sync_of_the_node_log_that_covers_it()
    {
        List<Syscall> calls = await ProduceOneByOneAsync(RecordDurability.Local);

        for (int i = 0; i < Records; i++)
        {
            string marker = Marker(i);
            Syscall written = First(calls, c => c.IsWrite && c.Target.Contains("/wal/", StringComparison.Ordinal) && c.Contains(marker), $"write of {marker} to the node log");
            Syscall synced = First(calls, c => c.IsSync && c.Target == written.Target && c.Start >= written.End - Resolution, $"sync of {marker}");
            Syscall answered = Answer(calls, marker);

            answered.Start.ShouldBeGreaterThanOrEqualTo(synced.End - Resolution, $"{marker} was acknowledged before its sync returned");
        }
    }

    [Fact]
    public async Task Acknowledgement_of_an_object_topic_leaves_after_object_and_commit_are_synced()
    {
        List<Syscall> calls = await ProduceOneByOneAsync(RecordDurability.Object);

        for (int i = 0; i < Records; i++)
        {
            string marker = Marker(i);
            Syscall committed = Committed(calls, marker);
            Syscall answered = Answer(calls, marker);

            answered.Start.ShouldBeGreaterThanOrEqualTo(committed.End - Resolution, $"{marker} was acknowledged before its commit was synced");
        }
    }

    [Fact]
    public async Task Log_file_is_given_up_after_the_commit_of_all_in_it_is_synced()
    {
        await using ServerProcess server = await TestSite.Busy
            .With("NodeLog:FileBytes=1060864", "NodeLog:SpareFilesMax=1", "LocalUploads:FlushBytes=600000", "LocalUploads:FlushInterval=100ms")
            .StartProcessAsync();
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 1 });
        await using SyscallTrace trace = await SyscallTrace.AttachAsync(server);
        await using (Producer producer = client.CreateProducer())
        {
            for (int i = 0; i < 120; i++)
            {
                await producer.SendAsync("t", default, Encoding.ASCII.GetBytes(Marker(i).PadRight(60_000, '.')));
            }
        }
        // Wait until all records are in objects and the log files are free.
        await Eventually.ValueAsync(async () => (await client.Admin.GetTopicAsync("t")).Partitions[0], p => p.TieredEndOffset >= p.HighWatermark);
        using HttpCalls http = new(server.Http);
        await http.UntilMetricAsync("streamhouse_nodelog_size_bytes", bytes => bytes <= 2 * 1060864);
        List<Syscall> calls = await trace.EndAsync(server);

        int givenUp = 0;
        HashSet<string> checkedMarkers = [];
        foreach (Syscall call in calls.Where(c => c.Name.StartsWith("rename", StringComparison.Ordinal) || c.Name.StartsWith("unlink", StringComparison.Ordinal)))
        {
            if (!call.Contains("/wal/"))
            {
                continue;
            }
            string file = call.Arguments.Split('"').First(part => part.Contains("/wal/", StringComparison.Ordinal));
            List<string> lost = [.. Enumerable.Range(0, 120).Select(Marker).Where(m =>
                calls.Any(c => c.IsWrite && c.Target == file && c.End <= call.Start && c.Contains(m)) && checkedMarkers.Add(m))];
            givenUp += lost.Count > 0 ? 1 : 0;
            foreach (string marker in lost)
            {
                call.Start.ShouldBeGreaterThanOrEqualTo(Committed(calls, marker).End - Resolution, $"{file} was given up before the commit of {marker} was synced");
            }
        }
        givenUp.ShouldBeGreaterThan(3);
    }

    private static async Task<List<Syscall>> ProduceOneByOneAsync(RecordDurability durability)
    {
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync();
        await using StreamHouseClient client = new(server.Grpc.ToString());
        await client.Admin.CreateTopicAsync(new NewTopic("t") { Partitions = 2, Durability = durability });
        await using SyscallTrace trace = await SyscallTrace.AttachAsync(server);
        await using (Producer producer = client.CreateProducer())
        {
            // Write one record more than needed: strace misses the end of the last call if the server is killed right after its answer.
            for (int i = 0; i <= Records; i++)
            {
                await producer.SendAsync("t", default, Encoding.ASCII.GetBytes(Marker(i)), partition: i % 2);
            }
        }
        return await trace.EndAsync(server);
    }

    private static string Marker(int i) => $"[audited record {i:D4}]";

    /// <summary>The sync that completed the commit of the object with this record.</summary>
    private static Syscall Committed(List<Syscall> calls, string marker)
    {
        IEnumerable<Syscall> stored = calls.Where(c => c.IsWrite && c.Target.Contains("/objects/", StringComparison.Ordinal) && c.Contains(marker));

        // On a busy machine an upload stalls, and is sent again under another name. Only one of the two is committed.
        return stored.Select(write => FindCommit(calls, write, marker)).OfType<Syscall>().FirstOrDefault()
            ?? throw new InvalidOperationException($"There is no commit of {marker} among {calls.Count} calls.");
    }

    private static Syscall? FindCommit(List<Syscall> calls, Syscall stored, string marker)
    {
        if (calls.Find(c => c.Name.StartsWith("rename", StringComparison.Ordinal) && c.Contains(stored.Target)) is not { } named)
        {
            return null;
        }
        string path = named.Arguments.Split('"')[3];
        Syscall? row = calls.Find(
            c => c.IsWrite && c.Target.EndsWith("metadata.db-wal", StringComparison.Ordinal) && c.Start >= named.End - Resolution
                && c.Contains(Path.GetFileName(path)));
        if (row is null)
        {
            return null;
        }
        Syscall synced = First(calls, c => c.IsSync && c.Target == stored.Target && c.Start >= stored.End - Resolution, $"sync of the object of {marker}");
        named.Start.ShouldBeGreaterThanOrEqualTo(synced.End - Resolution);
        Syscall listed = First(calls, c => c.IsSync && c.Target == Path.GetDirectoryName(path) && c.Start >= named.End - Resolution, $"sync of the folder of {path}");
        row.Start.ShouldBeGreaterThanOrEqualTo(listed.End - Resolution);
        return First(calls, c => c.IsSync && c.Target == row.Target && c.Start >= row.End - Resolution, $"sync of the commit of {path}");
    }

    /// <summary>The send with the first HTTP/2 DATA frame on the connection after the request with this record.</summary>
    private static Syscall Answer(List<Syscall> calls, string marker)
    {
        Syscall received = First(calls, c => c.IsReceive && c.Contains(marker), $"request with {marker}");
        return First(calls, c => c.IsSend && c.Target == received.Target && c.Start >= received.End - Resolution && CarriesData(c), $"answer to {marker}");
    }

    private static bool CarriesData(Syscall send)
    {
        int from = send.Arguments.IndexOf('"', StringComparison.Ordinal) + 1;
        int to = send.Arguments.LastIndexOf('"');
        while (from > 0 && from + 9 <= to)
        {
            int length = (send.Arguments[from] << 16) | (send.Arguments[from + 1] << 8) | send.Arguments[from + 2];
            if (send.Arguments[from + 3] == 0 && length > 0)
            {
                return true;
            }
            from += 9 + length;
        }
        return false;
    }

    private static Syscall First(List<Syscall> calls, Func<Syscall, bool> condition, string what) =>
        calls.FirstOrDefault(condition) ?? throw new InvalidOperationException($"There is no {what} among {calls.Count} calls.");
}
