using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Routing;
using StreamHouse.Storage.Files;

namespace StreamHouse.Hosting.Clusters;

/// <summary>Leads a cluster of one node in memory for a moment. Otherwise a node would compile over a thousand methods during its first failover.</summary>
internal static partial class Rehearsal
{
    private const string Address = "rehearsal.invalid:1";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Never fails, because only speed depends on it.</summary>
    public static async Task TryRunAsync(ReplicatedNode real, ILogger log)
    {
        using CancellationTokenSource late = new(Patience);
        try
        {
            real.RehearseLeading();
            await RunAsync(late.Token);
            await LosePeerAsync(late.Token);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            GaveUp(log, Patience.TotalSeconds);
        }
        catch (Exception e)
        {
            Failed(log, e);
        }
    }

    /// <summary>Returns the leases that it has claimed, and the result of its last append.</summary>
    public static async Task<(IReadOnlyList<Lease> Leases, AppendResult Append)> RunAsync(CancellationToken ct)
    {
        using RehearsalFolder folder = new();
        NoNetwork network = new();
        NodeOptions options = new() { Name = "rehearsal", Address = Address, Seeds = [Address], Shape = new(Voters: 1, Copies: 1) };
        NodePorts ports = new(network, TimeProvider.System, new SystemRandomSource(), NullLoggerFactory.Instance) { Folder = folder, Raft = network };
        await using ReplicatedNode node = new(options, ports);
        network.Node = node;
        await node.StartAsync(ct);

        AppendResult append = await EngineRehearsal.RunAsync(node, network, ct);

        // The runtime compiles the calls and the JSON of a method partly at its second use.
        await FailoverCalls.RunAsync(node.Metadata.Store, "first", ports.Random, ct);
        return (await FailoverCalls.RunAsync(node.Metadata.Store, "second", ports.Random, ct), append);
    }

    // The first failed connection loads the symbols for its stack trace. One port of this process resets a call, and another refuses one.
    private static async Task LosePeerAsync(CancellationToken ct)
    {
        using NodeLinks links = new(LinkTrust.Everybody);
        foreach (bool accepts in (bool[])[true, false])
        {
            using Socket port = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            port.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            if (accepts)
            {
                port.Listen();
            }
            Task call = links.CallAsync($"{port.LocalEndPoint}", accepts ? CallNames.Hello : CallNames.Write, [], ct);
            if (accepts)
            {
                using Socket connection = await port.AcceptAsync(ct);
                await connection.ReceiveAsync(new byte[1], ct);
            }
            await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _ = call.Exception?.ToString();
        }
    }

    [LoggerMessage(LogLevel.Information, "The node could not prepare its code for a failover, so its first one is slower")]
    private static partial void Failed(ILogger logger, Exception cause);

    [LoggerMessage(LogLevel.Information, "The machine was too busy to prepare the code for a failover in {seconds} s. Only the first failover is slower")]
    private static partial void GaveUp(ILogger logger, double seconds);

    /// <summary>It opens no socket. Each call goes to the node itself.</summary>
    private sealed class NoNetwork : SystemPorts, INodeLinks, IAsyncDisposable
    {
        public ReplicatedNode Node { get; set; } = null!;

        public async Task<RentedBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
        {
            using var joined = RentedBytes.Join(request);
            return await Node.AnswerAsync(call, joined.Memory, ct);
        }

        public Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct) => Task.FromResult<IReadOnlyList<string>>([]);

        public override Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct) =>
            Task.FromResult<IAsyncDisposable>(this);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
