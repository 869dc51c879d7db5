using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Grpc.Admin;

/// <summary>Serves the server status of <c>streamhouse.v1.AdminService</c>.</summary>
internal sealed class StatusService(IBroker broker, ServerIdentity identity, TimeProvider clock)
{
    /// <summary>How long the metadata store and the object store may take to respond. After that the server counts as not ready.</summary>
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(2);

    public async Task<GetStatusResponse> GetStatusAsync(GetStatusRequest request, Caller caller, CancellationToken ct)
    {
        if (!caller.May(RightTo.Monitor))
        {
            GetStatusResponse health = new();
            await AddStoredAsync(health, caller, withUsage: false, ct);
            return new GetStatusResponse { Zone = broker.Server.Zones.Zone, IsUnavailable = health.IsUnavailable };
        }
        BrokerStatus status = broker.Server.Status;
        DriveInfo? disk = identity.DataFolder is { } folder ? new DriveInfo(folder) : null;
        GetStatusResponse response = new()
        {
            ClusterId = ByteString.CopyFrom(status.ClusterId.ToByteArray(bigEndian: true)),
            Version = ServerIdentity.Version,
            NodeId = broker.Server.Incarnation.ToString("D"),
            UptimeMs = (long)identity.Uptime.TotalMilliseconds,
            Mode = broker.Cluster.View is null ? "unified" : "distributed",
            Name = identity.Name,
            Kind = identity.Kind,
            Topics = status.Topics,
            Partitions = status.Partitions,
            NodeLogBytes = status.NodeLogBytes,
            TailBytes = status.TailBytes,
            DataDir = identity.DataFolder ?? "",
            ObjectStore = status.ObjectStore,
            DiskBytes = disk?.TotalSize ?? 0,
            DiskFreeBytes = disk?.AvailableFreeSpace ?? 0,
            Zone = broker.Server.Zones.Zone,
        };
        response.Listeners.AddRange(identity.Listeners.Select(listener => new Listener
        {
            Protocol = listener.Protocol, Address = listener.Address, Connections = listener.CountConnections(),
        }));
        response.Warnings.AddRange(identity.Warnings);
        response.Warnings.AddRange(Reminders.List(broker.Topics, caller));
        await AddStoredAsync(response, caller, withUsage: !request.WithoutUsage, ct);
        return response;
    }

    /// <summary>Adds what only the stores know. If they do not respond, their fault is added instead.</summary>
    private async Task AddStoredAsync(GetStatusResponse response, Caller caller, bool withUsage, CancellationToken ct)
    {
        using CancellationTokenSource timeout = new(CheckTimeout, clock);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        HealthReport health = await broker.Server.CheckHealthAsync(limit.Token);
        response.Fault = string.Join(' ', health.Checks.Where(c => c.Error is not null).Select(c => $"{c.Name} fails: {c.Error}"));
        response.IsUnavailable = health.State == HealthState.Unavailable;
        if (!withUsage)
        {
            return;
        }
        try
        {
            BrokerUsage usage = await broker.Server.MeasureUsageAsync(limit.Token);
            response.Objects = new ObjectUsage { Objects = usage.Objects, Bytes = usage.ObjectBytes };
            if (usage is { DeadBytes: { } dead, HeldBytes: { } held })
            {
                (response.Objects.DeadBytes, response.Objects.HeldBytes) = (dead, held);
            }
            response.Groups = new GroupUsage
            {
                Groups = usage.Groups,
                Lag = usage.Lag.Records,
                SlowestGroup = usage.Lag.SlowestGroup is not { } group ? "" : caller.May(Right.DescribeGroup, group) ? group : "a hidden group",
                SlowestLag = usage.Lag.SlowestRecords,
                IsPartial = usage.Lag.IsPartial,
            };
        }
        catch (Exception e) when (e is BrokerException || (e is OperationCanceledException && !ct.IsCancellationRequested))
        {
            response.Fault = response.Fault.Length > 0 ? response.Fault : $"The metadata store did not answer: {e.Message}";
        }
    }
}
