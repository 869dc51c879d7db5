using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;
using StreamHouse.Client.Discovery;
using StreamHouse.Client.Groups;
using StreamHouse.Client.Transport;
using StreamHouse.PlainText;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>Keeps an instance of a service registered. Dispose of it before its client. Thread-safe.</summary>
public sealed partial class ServiceRegistration : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1), LeaveTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _ended = new();
    private readonly GroupProtocol _protocol;
    private readonly MemberCalls _calls;
    private readonly string _service;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly Lazy<Task> _leaving;
    private Task _keeping = Task.CompletedTask;
    private string _memberId = "";
    private MemberIdentity? _member;
    private volatile string? _problem = "The instance is not registered yet.";

    internal ServiceRegistration(IClientTransport transport, ServiceInstance instance, TimeSpan sessionTimeout, TimeProvider clock, ILogger log)
    {
        ArgumentNullException.ThrowIfNull(instance);
        GroupMemberOptions options = new() { SessionTimeout = sessionTimeout, RebalanceTimeout = sessionTimeout, HeartbeatInterval = Interval };
        options.Validate();
        _protocol = ServiceFormat.Write(instance);
        _calls = new MemberCalls(transport, ServiceFormat.GroupOf(instance.Service), options);
        _leaving = new(LeaveAsync);
        (_service, _clock, _log) = (instance.Service, clock, log);
    }

    /// <summary>Why others may not find the instance now. Null while the server confirms its session.</summary>
    public string? Problem => _problem;

    /// <summary>Removes the instance at once. If no server responds, it vanishes with its session. Calling it again does nothing.</summary>
    public Task UnregisterAsync() => _leaving.Value;

    /// <inheritdoc cref="UnregisterAsync"/>
    public ValueTask DisposeAsync() => new(UnregisterAsync());

    /// <summary>Registers in the background, and retries after every failure.</summary>
    internal void Start() => _keeping = KeepAsync(_ended.Token);

    /// <summary>Like <see cref="Start"/>, but waits for the first session.</summary>
    internal async Task StartAsync(TimeSpan patience, CancellationToken ct)
    {
        long began = _clock.GetTimestamp();
        while (await TryConfirmAsync(ct).OffContext() is { } error)
        {
            if (!error.IsRetriable || _clock.GetElapsedTime(began) >= patience)
            {
                throw error;
            }
            await Task.Delay(Interval, _clock, ct).OffContext();
        }
        _problem = null;
        Start();
    }

    [LoggerMessage(1, LogLevel.Warning, "Others may not find this instance of {Service}. It keeps trying to register: {Reason}")]
    private static partial void LogProblem(ILogger logger, string service, string reason);

    private async Task KeepAsync(CancellationToken ct)
    {
        while (true)
        {
            string? problem = await TryConfirmAsync(ct).OffContext() is { } error ? ForeignText.Printable(error.Message) : null;
            if (problem is not null && problem != _problem)
            {
                LogProblem(_log, _service, problem);
            }
            _problem = problem;
            await Task.Delay(Interval, _clock, ct).OffContext();
        }
    }

    // Sends a heartbeat, and joins if the group asks for that.
    private async Task<StreamHouseException?> TryConfirmAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                if (_member is null || await _calls.HeartbeatAsync(_member, ct).OffContext())
                {
                    await JoinAsync(ct).OffContext();
                }
                return null;
            }
            catch (StreamHouseException e) when (e.Code is StreamHouseErrorCode.RebalanceInProgress or StreamHouseErrorCode.IllegalGeneration)
            {
                _member = null;
            }
            catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownMember && _memberId.Length > 0)
            {
                (_member, _memberId) = (null, "");
            }
            catch (StreamHouseException e)
            {
                return e;
            }
        }
    }

    private async Task JoinAsync(CancellationToken ct)
    {
        _member = null;
        JoinGroupResponse joined;
        do
        {
            joined = await _calls.JoinAsync(_memberId, ServiceFormat.ProtocolType, [_protocol], ct).OffContext();
            _memberId = joined.MemberId;
        }
        while (joined.MemberIdRequired);

        // There is nothing to assign, but the sync stores the members for the next coordinator.
        MemberIdentity member = new(_memberId, joined.Generation);
        await _calls.SyncAsync(member, [], ct).OffContext();
        _member = member;
    }

    private async Task LeaveAsync()
    {
        await _ended.CancelAsync().OffContext();
        await _keeping.EndOffContext();
        _problem = "The instance has unregistered.";
        if (_memberId.Length > 0)
        {
            await _calls.TryLeaveAsync(_memberId, "the instance unregisters", LeaveTimeout, _log, CancellationToken.None).EndOffContext();
        }
    }
}
