using StreamHouse.Kafka.Messages;
using StreamHouse.Races.Probes;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Races.Workloads;

/// <summary>
/// Forces one order on a Kafka connection. The first writer stops right after it has given up its role. A second one takes the role, sends a
/// response, and stops before it has cleared its list. Then the first one continues, and must not send that response again.
/// </summary>
internal static class WriterChange
{
    public static async Task RunAsync(HostedServer server)
    {
        string topic = await server.CreateTopicAsync("orders");
        using RawClient client = await RawClient.ConnectAsync(server.Kafka);
        Stop sync = new("LogWriter.WriteAsync");
        Stop hasSent = new("ReplyQueue.Answered");
        Stop first = new("ReplyQueue.TryTake", after: hasSent);
        Stop second = new("KafkaConnection.NoteActivity", after: first);
        Stop firstHasLeft = new("KafkaConnection.ReadAsync", after: second);
        hasSent.Continue();
        firstHasLeft.Continue();
        Stop[] stops = [sync, hasSent, first, second, firstHasLeft];
        Pauses.Follow(method => Array.ForEach(stops, stop => stop.Pass(method)));

        // Both requests arrive together. The first has its response at once, and the second waits for the node log.
        byte[] requests = [.. RawClient.Frame(new ApiVersionsRequest(), 0, 1), .. RawClient.Produce(topic, Values.BatchOf(0, 0), 2)];
        await client.SendAsync(requests);
        await first.ReachedAsync();
        sync.Continue();
        await second.ReachedAsync();
        first.Continue();
        await firstHasLeft.ReachedAsync();
        await client.SendAsync(new ApiVersionsRequest(), 0, 3);
        second.Continue();

        for (int request = 1; request <= 3; request++)
        {
            await Pipeline.ReceiveResponseAsync(client, request);
        }
    }

    /// <summary>Holds the first thread that passes a method, once the stop <paramref name="after"/> is reached.</summary>
    private sealed class Stop(string method, Stop? after = null)
    {
        private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _continued = new();

        public void Pass(string passed)
        {
            if (passed == method && (after is null || after._reached.Task.IsCompleted) && _reached.TrySetResult())
            {
                _continued.Task.Wait();
            }
        }

        public Task ReachedAsync() => Eventually.TrueAsync(() => _reached.Task.IsCompleted, $"a thread reaches {method}");

        public void Continue() => _continued.SetResult();
    }
}
