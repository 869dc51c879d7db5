using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Client;
using StreamHouse.Client.Async;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using AgentState = StreamHouse.Rpc.V1.AgentState;

namespace StreamHouse.Tests.Client.Routing;

/// <summary>
/// Several addresses of the rig's one engine. The test decides which of them respond, and which redirect the client to another one.
/// </summary>
internal sealed class ScriptedFleet(ClientRig rig)
{
    private readonly Dictionary<int, string> _leaders = [];
    private readonly HashSet<string> _dead = [];
    private readonly HashSet<string> _silent = [];
    private readonly Dictionary<string, Dictionary<int, string>> _oldViews = [];

    /// <summary>The requests that a server refused because another one leads the partition.</summary>
    public int Refused { get; private set; }

    /// <summary>Whether all servers are API servers, which answer for all partitions.</summary>
    public bool ForwardsAll { get; init; }

    /// <summary>The failure zones of the servers.</summary>
    public Dictionary<string, string> Zones { get; } = [];

    /// <summary>The servers that answer every batch with this error.</summary>
    public Dictionary<string, StreamHouseErrorCode> Faults { get; } = [];

    /// <summary>The servers that got the batches and subscriptions, with the partition.</summary>
    public List<(string Server, int Partition)> Streams { get; } = [];

    /// <summary>The server of each partition's last subscription.</summary>
    public Dictionary<int, string> Subscribed { get; } = [];

    /// <summary>The servers that were asked for their state, with the time.</summary>
    public List<(string Server, DateTimeOffset At)> Checks { get; } = [];

    /// <summary>The consumer groups that each server coordinates.</summary>
    public Dictionary<string, string[]> Groups { get; } = [];

    /// <summary>The servers to which the client has a connection, in the order of the connections.</summary>
    public List<string> Connected { get; } = [];

    public void Lead(string server, params int[] partitions)
    {
        foreach (int partition in partitions)
        {
            _leaders[partition] = server;
        }
    }

    public void Kill(string server) => _dead.Add(server);

    public void Revive(string server) => _dead.Remove(server);

    /// <summary>A server no longer sends anything. Its connections stay open.</summary>
    public void Silence(string server) => _silent.Add(server);

    /// <summary>A server loses the metadata store: it no longer learns who leads the partitions.</summary>
    public void Isolate(string server) => _oldViews[server] = new(_leaders);

    public IClientTransport Connect(string server)
    {
        Connected.Add(server);
        return new Server(this, server, rig);
    }

    private bool Leads(string server, int partition) => ForwardsAll || _leaders[partition] == server;

    private void ThrowIfDead(string server)
    {
        if (_dead.Contains(server))
        {
            throw FaultyTransport.NoResponse();
        }
    }

    private string LeaderInViewOf(string server, int partition) => _oldViews.GetValueOrDefault(server, _leaders)[partition];

    private StreamHouseException NotLeader(string server, int partition)
    {
        Refused++;
        string leader = LeaderInViewOf(server, partition);
        return new StreamHouseException(StreamHouseErrorCode.NotLeader, "Another server leads the partition.", isRetriable: true)
        {
            IsResponse = true, Server = leader == server ? null : leader,
        };
    }

    private sealed class Server(ScriptedFleet fleet, string address, ClientRig rig) : IClientTransport
    {
        public async Task<TResponse> CallAsync<TRequest, TResponse>(
            Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
            where TRequest : class, IMessage<TRequest>, new()
            where TResponse : class, IMessage<TResponse>, new()
        {
            if (request is GetStatusRequest)
            {
                fleet.Checks.Add((address, rig.Time.Now));
            }
            fleet.ThrowIfDead(address);
            if (fleet._silent.Contains(address))
            {
                await Task.Delay(timeout, rig.Time, ct);
                throw new StreamHouseException(StreamHouseErrorCode.TimedOut, "The server does not respond.", isRetriable: true);
            }
            if (request is GetStatusRequest)
            {
                return (TResponse)(IMessage)new GetStatusResponse { Zone = fleet.Zones.GetValueOrDefault(address, "") };
            }
            if (request is DescribeClusterRequest)
            {
                DescribeClusterResponse cluster = new();
                cluster.Agents.Add(fleet.Groups.Keys.Select(s => new Agent
                {
                    Id = s, Addresses = { ["grpc"] = s }, State = fleet._dead.Contains(s) ? AgentState.Expired : AgentState.Running,
                }));
                return (TResponse)(IMessage)cluster;
            }
            if (request is ListConsumerGroupsRequest)
            {
                ListConsumerGroupsResponse groups = new();
                groups.Groups.Add(fleet.Groups[address].Select(g => new ListConsumerGroupsResponse.Types.Group { Group_ = g }));
                return (TResponse)(IMessage)groups;
            }
            TResponse response = await rig.Network.CallAsync(method, request, timeout, ct);
            if (response is GetTopicResponse topic)
            {
                foreach (PartitionState state in topic.Partitions)
                {
                    state.LeaderAddress = fleet.ForwardsAll ? "" : fleet.LeaderInViewOf(address, state.Partition);
                }
            }
            else if (response is ListOffsetsResponse offsets)
            {
                foreach (PartitionOffset offset in offsets.Offsets.Where(o => !fleet.Leads(address, o.Partition)))
                {
                    offset.Offset = -1;
                    offset.Error = new ErrorDetail
                    {
                        Code = ErrorCode.NotLeader, Retriable = true, Server = fleet.NotLeader(address, offset.Partition).Server ?? "",
                    };
                }
            }
            return response;
        }

        public Task<ProduceOutcome> ProduceAsync(in ProduceCall call)
        {
            fleet.Streams.Add((address, call.Partition));
            return fleet._dead.Contains(address) ? Task.FromResult(new ProduceOutcome(FaultyTransport.NoResponse()))
                : fleet.Faults.TryGetValue(address, out StreamHouseErrorCode fault)
                    ? Task.FromResult(new ProduceOutcome(new StreamHouseException(fault, "A fault.", isRetriable: true) { IsResponse = true }))
                : fleet.Leads(address, call.Partition) ? rig.Network.ProduceAsync(call)
                : Task.FromResult(new ProduceOutcome(fleet.NotLeader(address, call.Partition)));
        }

        public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => throw new NotSupportedException();

        public IDeliveryStream Subscribe(SubscribeRequest request)
        {
            foreach (PartitionStart start in request.Partitions)
            {
                fleet.Streams.Add((address, start.Partition));
                fleet.Subscribed[start.Partition] = address;
            }
            return new Stream(fleet, address, request, rig.Network.Subscribe(request));
        }

        public ValueTask DisposeAsync()
        {
            fleet.Connected.Remove(address);
            return default;
        }
    }

    private sealed class Stream(ScriptedFleet fleet, string address, SubscribeRequest request, IDeliveryStream inner) : IDeliveryStream
    {
        private readonly HashSet<int> _refused = [];
        private Delivery? _next;

        public bool IsAccepted => inner.IsAccepted;

        public async ValueTask<Delivery?> ReadAsync(CancellationToken ct)
        {
            while (true)
            {
                fleet.ThrowIfDead(address);
                if (!fleet._silent.Contains(address))
                {
                    if (Refuse() is { } refused)
                    {
                        return refused;
                    }
                    _next ??= await inner.ReadAsync(ct);
                }
                if (fleet._silent.Contains(address))
                {
                    await Waits.UntilAsync(new TaskCompletionSource().Task, ct);
                }
                fleet.ThrowIfDead(address);
                if (Refuse() is { } moved)
                {
                    return moved;
                }
                (Delivery? delivery, _next) = (_next, null);
                if (delivery is null or { IsHeartbeat: true } || !_refused.Contains(delivery.Partition))
                {
                    return delivery;
                }
            }
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        // The server stops following a partition that it refuses, and ends the stream after the last one.
        private Delivery? Refuse()
        {
            foreach (PartitionStart p in request.Partitions)
            {
                if (!fleet.Leads(address, p.Partition) && _refused.Add(p.Partition))
                {
                    return new Delivery(null) { Partition = p.Partition, Error = fleet.NotLeader(address, p.Partition) };
                }
            }
            return _refused.Count > 0 && _refused.Count == request.Partitions.Count
                ? throw fleet.NotLeader(address, request.Partitions[0].Partition) : null;
        }
    }
}
