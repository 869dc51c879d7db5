using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.Services.Security.Audit;

/// <summary>Records who did what, when and from where. It records nothing before <see cref="Start"/>. Thread-safe.</summary>
internal sealed class AuditLog(SecurityMetrics metrics, TimeProvider clock, ILogger log) : IAsyncDisposable
{
    // One user can cause about 10,000 events at once, and then 100 a second.
    private const double UserBytesPerSecond = 32 * 1024;
    private const double UserBurstSeconds = 100;
    private const int FixedEventBytes = 280;

    // The longest time that a response or a shutdown waits for a slow audit target.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly RateTable<string> _bytesByUser = new(clock);
    private readonly RepeatedEvents _repeats = new();

    // Outsiders cause these. They must neither hide the events of users nor fill the file.
    private readonly RepeatedEvents _failedLogins = new(kindsMax: 100);
    private readonly CancellationTokenSource _stop = new();
    private volatile AuditQueue[] _queues = [];
    private string _server = "";
    private Task _writing = Task.CompletedTask;
    private Task _summing = Task.CompletedTask;

    public bool IsEnabled => _queues.Length > 0;

    /// <summary>The topic that gets the events. Null if there is none.</summary>
    public string? TopicName { get; private set; }

    /// <summary>Starts writing.</summary>
    /// <param name="server">The name of this server in the events.</param>
    /// <param name="targets">The targets. Changes wait for the first one.</param>
    /// <param name="loops">Runs the loops.</param>
    public void Start(string server, IReadOnlyList<IAuditTarget> targets, BackgroundLoops loops)
    {
        _server = server;
        TopicName = targets.OfType<AuditTopic>().FirstOrDefault()?.Name;
        _queues = [.. targets.Select(target => new AuditQueue(target, metrics, clock, log))];
        _writing = Task.WhenAll(_queues.Select(queue => loops.RunAsync(BackgroundLoop.Audit, queue.RunAsync, _stop.Token)));
        _summing = loops.RepeatAsync(BackgroundLoop.Audit, () => RepeatedEvents.Window, _ => WriteSummariesAsync(), _stop.Token);
    }

    /// <summary>Counts a change before it is made. A flood of one user's changes must not push out the events of the others.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.Overloaded"/>: the change must not be made.</exception>
    public void Admit(AuditEvent change)
    {
        int bytes = FixedEventBytes + AuditEvent.Shorten(change.Resource).Length + AuditEvent.Shorten(change.Details).Length;
        if (IsEnabled && !_bytesByUser.TryCharge(change.User, bytes / UserBytesPerSecond, UserBurstSeconds))
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, $"User '{change.User}' makes too many changes for the audit log. Try again later.");
        }
    }

    /// <summary>Records changes. Completes when the first target has them, or after a second.</summary>
    public async Task RecordAsync(params IEnumerable<AuditEvent> changes)
    {
        if (_queues is not [{ } first, .. var others])
        {
            return;
        }
        List<Task> written = [];
        foreach (byte[] line in changes.Select(change => change.ToJson(clock.GetUtcNow(), _server)))
        {
            written.Add(first.AddAndWriteAsync(line));
            Array.ForEach(others, queue => queue.Add(line, isFrequent: false));
        }
        await Task.WhenAll(written).WaitAsync(WaitMax, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Records an event that a client can cause at any rate. Repetitions are summed up.</summary>
    public void RecordFrequent(AuditEvent frequent)
    {
        if (IsEnabled && (frequent.IsFailedLogin ? _failedLogins : _repeats).Add(frequent))
        {
            Add(frequent);
        }
    }

    /// <summary>Writes the waiting events for at most a second, and stops.</summary>
    public async Task StopAsync()
    {
        await WriteSummariesAsync();
        Array.ForEach(_queues, queue => queue.Complete());
        await _writing.WaitAsync(WaitMax, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stop.CancelAsync();
        await _summing;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
        {
            await StopAsync();
        }
        _stop.Dispose();
    }

    private Task WriteSummariesAsync()
    {
        foreach (AuditEvent summary in _repeats.TakeSummaries().Concat(_failedLogins.TakeSummaries()))
        {
            Add(summary);
        }
        return Task.CompletedTask;
    }

    private void Add(AuditEvent frequent)
    {
        byte[] line = frequent.ToJson(clock.GetUtcNow(), _server);
        Array.ForEach(_queues, queue => queue.Add(line, isFrequent: true));
    }
}
