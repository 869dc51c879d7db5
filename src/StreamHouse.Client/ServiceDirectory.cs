using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Discovery;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>Lets services find each other. The instances of a service are the members of the group <c>__service.NAME</c>. Thread-safe.</summary>
public sealed class ServiceDirectory
{
    private static readonly TimeSpan SessionDefault = TimeSpan.FromSeconds(10), WatchInterval = TimeSpan.FromSeconds(1);

    private readonly IClientTransport _transport;
    private readonly RetryingCaller _caller;
    private readonly TimeSpan _callTimeout;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;

    internal ServiceDirectory(IClientTransport transport, RetryingCaller caller, TimeSpan callTimeout, TimeProvider clock, ILogger log) =>
        (_transport, _caller, _callTimeout, _clock, _log) = (transport, caller, callTimeout, clock, log);

    /// <summary>Registers an instance until the result is disposed of. It registers again by itself after a lost session.</summary>
    /// <param name="sessionTimeout">How long a dead instance stays listed. Default 10 s; the server accepts 6 s to 30 min.</param>
    /// <exception cref="ArgumentException">The instance exceeds a limit.</exception>
    /// <exception cref="StreamHouseException">The server has refused, or was away for the client's call timeout.</exception>
    public async Task<ServiceRegistration> RegisterAsync(ServiceInstance instance, TimeSpan? sessionTimeout = null, CancellationToken ct = default)
    {
        ServiceRegistration registration = Prepare(instance, sessionTimeout);
        try
        {
            await registration.StartAsync(_callTimeout, ct).OffContext();
            return registration;
        }
        catch
        {
            await registration.UnregisterAsync().OffContext();
            throw;
        }
    }

    /// <summary>Returns the live instances of a service, by address. An unknown service has none.</summary>
    public async Task<IReadOnlyList<ServiceInstance>> DiscoverAsync(string service, CancellationToken ct = default)
    {
        DescribeGroupRequest request = new() { Group = ServiceFormat.GroupOf(service) };
        try
        {
            DescribeGroupResponse group = await _caller.CallAsync(GroupService.Describe, request, isRepeatable: true, ct).OffContext();
            IEnumerable<ServiceInstance> all = group.Members.Select(member => ServiceFormat.Read(service, member.Metadata)).OfType<ServiceInstance>();
            // A restarted instance has two members until the older session ends. The newer one counts.
            return [.. all.Reverse().DistinctBy(instance => instance.Address).OrderBy(instance => instance.Address, StringComparer.Ordinal)];
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.GroupNotFound)
        {
            return [];
        }
    }

    /// <summary>Returns the live instances of all services that the user may describe, by service and address.</summary>
    public async Task<IReadOnlyList<ServiceInstance>> ListAsync(CancellationToken ct = default)
    {
        ListConsumerGroupsRequest request = new() { ProtocolTypes = { ServiceFormat.ProtocolType } };
        ListConsumerGroupsResponse listed = await _caller.CallAsync(GroupService.List, request, isRepeatable: true, ct).OffContext();
        IEnumerable<string> services = listed.Groups
            .Where(group => group.State != GroupState.Empty && group.Group_.StartsWith(ServiceFormat.GroupPrefix, StringComparison.Ordinal))
            .Select(group => group.Group_[ServiceFormat.GroupPrefix.Length..]);
        List<ServiceInstance> instances = [];
        foreach (string service in services.Where(ServiceFormat.IsName))
        {
            try
            {
                instances.AddRange(await DiscoverAsync(service, ct).OffContext());
            }
            catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.GroupNotAuthorized)
            {
                // A right on the cluster lists all groups, but describes none.
            }
        }
        return instances;
    }

    /// <summary>Returns all instances of a service, at first and after each change. It asks once a second, and waits out any outage.</summary>
    public async IAsyncEnumerable<IReadOnlyList<ServiceInstance>> WatchAsync(string service, [EnumeratorCancellation] CancellationToken ct = default)
    {
        for (IReadOnlyList<ServiceInstance>? known = null; ; await Task.Delay(WatchInterval, _clock, ct).OffContext())
        {
            IReadOnlyList<ServiceInstance> present;
            try
            {
                present = await DiscoverAsync(service, ct).OffContext();
            }
            catch (StreamHouseException e) when (e.IsRetriable)
            {
                continue;
            }
            if (known is null || !known.SequenceEqual(present))
            {
                known = present;
                yield return present;
            }
        }
    }

    internal ServiceRegistration Prepare(ServiceInstance instance, TimeSpan? sessionTimeout) =>
        new(_transport, instance, sessionTimeout ?? SessionDefault, _clock, _log);
}
