using System.Diagnostics;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;

namespace StreamHouse.IntegrationTests.Fleet.Chaos;

/// <summary>One client writes to a topic at a fixed rate, however slow the fleet is, and reads it. This class counts the calls that fail.</summary>
internal sealed class ChaosTopic(string name, IChaosClient client, ChaosFleet fleet, ChaosReport report) : IAsyncDisposable
{
    /// <summary>The names of the topics begin with this.</summary>
    public const string Prefix = "chaos-";

    private const int Partitions = 6;
    private const int PrintedMax = 10;
    private const double AvailabilityMin = 99.99;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly string _topic = Prefix + name;
    private readonly Lock _lock = new();
    private readonly AuditLedger _ledger = new();
    private readonly CancellationTokenSource _stopWriting = new();
    private readonly CancellationTokenSource _stopReading = new();
    private readonly List<AuditRecord>[] _seen = [.. Enumerable.Range(0, Partitions).Select(_ => new List<AuditRecord>())];
    private Task _writing = Task.CompletedTask;
    private Task? _reading;
    private int _sent;
    private int _answered;
    private int _failed;
    private TimeSpan _longestWait;

    /// <summary>The percentage of calls that did not fail. Each sent record is a call. Errors of the consumer count as failures too.</summary>
    private double Availability => 100 - (100.0 * _failed / Math.Max(1, _answered));

    /// <summary>Creates the topic, and starts the producer.</summary>
    public async Task WriteAsync(int recordsPerSecond)
    {
        await using StreamHouseClient admin = Connect();
        await admin.Admin.CreateTopicAsync(new NewTopic(_topic) { Partitions = Partitions });
        _writing = Task.Run(() => SendAllAsync(recordsPerSecond));
    }

    /// <summary>Sends no more records. Those in flight stay so.</summary>
    public async Task StopWritingAsync()
    {
        await _stopWriting.CancelAsync();
        await _writing;
    }

    /// <summary>Starts the consumer.</summary>
    public void Read() => _reading = Task.Run(ReadAllAsync);

    /// <summary>Waits until the consumer has a record from each partition that is sent after this call.</summary>
    public Task UntilFlowingAsync()
    {
        int sequence = Volatile.Read(ref _sent) / Partitions;
        return UntilAsync($"New records of {name} arrive", () => Array.TrueForAll(_seen, log => log.Count > 0 && log[^1].Sequence > sequence));
    }

    /// <summary>Describes the longest wait for an acknowledgement since the last call.</summary>
    public string TakeLongestWait()
    {
        lock (_lock)
        {
            string text = $"{name} {_longestWait.TotalSeconds:F1} s";
            _longestWait = TimeSpan.Zero;
            return text;
        }
    }

    /// <summary>Stops the producer. Compares the log with the acknowledgements, and with what the consumer has read.</summary>
    public async Task AuditAsync()
    {
        await StopWritingAsync();
        await UntilAsync($"All records of {name} have a response", () => _answered == _sent);
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(10));
        await using StreamHouseClient reader = Connect();
        foreach ((AuditPartition at, List<AuditRecord> log) in await LogReader.ReadAllAsync(reader, [_topic], limit.Token))
        {
            if (client.IsIdempotent)
            {
                _ledger.Check(at, log, _ => _failed == 0);
            }
            else
            {
                _ledger.CheckPresence(at, log);
            }
            if (_reading is not null)
            {
                await UntilAsync($"The consumer has read exactly the log of {at}", () => _seen[at.Partition].SequenceEqual(log));
            }
        }
        report.Say($"  {this}, {_ledger.Faults.Count} records {(client.IsIdempotent ? "lost, doubled or out of order" : "lost")}");
        _ledger.Faults.Take(PrintedMax).ShouldBeEmpty();
        _ledger.Acknowledged.ShouldBeGreaterThan(0);
        Availability.ShouldBeGreaterThanOrEqualTo(AvailabilityMin, name);
    }

    public async Task DeleteAsync()
    {
        await using StreamHouseClient admin = Connect();
        await admin.Admin.DeleteTopicAsync(_topic);
    }

    public override string ToString() => $"{name}: availability {Availability:F4} % ({_failed} of {_answered} calls failed)";

    public async ValueTask DisposeAsync()
    {
        await _stopWriting.CancelAsync();
        await _stopReading.CancelAsync();
        await Task.WhenAll(_writing, _reading ?? Task.CompletedTask);
        await client.DisposeAsync();
        _stopWriting.Dispose();
        _stopReading.Dispose();
    }

    private StreamHouseClient Connect() =>
        new(new StreamHouseClientOptions { Addresses = [.. fleet.Agents.Select(a => a.Grpc)], CallTimeout = TimeSpan.FromMinutes(1) });

    private Task UntilAsync(string what, Func<bool> isSo) => ChaosFleet.UntilAsync(what, () =>
    {
        lock (_lock)
        {
            return Task.FromResult(isSo());
        }
    });

    private async Task SendAllAsync(int recordsPerSecond)
    {
        for (long began = Stopwatch.GetTimestamp(); !_stopWriting.IsCancellationRequested; await RealTime.PassAsync(Tick))
        {
            for (double due = Stopwatch.GetElapsedTime(began).TotalSeconds * recordsPerSecond; _sent < due; _sent++)
            {
                _ = SendAsync(new AuditPartition(_topic, _sent % Partitions), new AuditRecord(_sent % Partitions, _sent / Partitions));
            }
        }
    }

    private async Task SendAsync(AuditPartition at, AuditRecord record)
    {
        long began = Stopwatch.GetTimestamp();
        try
        {
            if (await client.SendAsync(at, record) is >= 0 and long offset)
            {
                _ledger.Acknowledge(at, offset, record);
            }
            else
            {
                _ledger.AcknowledgeWithoutOffset(at, record);
            }
        }
        catch (Exception e)
        {
            Fail("producer", e);
        }
        TimeSpan wait = Stopwatch.GetElapsedTime(began);
        lock (_lock)
        {
            _answered++;
            _longestWait = wait > _longestWait ? wait : _longestWait;
        }
    }

    private async Task ReadAllAsync()
    {
        while (!_stopReading.IsCancellationRequested)
        {
            try
            {
                await client.ReadAsync(_topic, Take, _stopReading.Token);
            }
            catch (OperationCanceledException) when (_stopReading.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                Fail("consumer", e);
                await RealTime.PassAsync(Tick);
            }
        }
    }

    // After a rebalance, a group reads the records since its last commit again.
    private void Take(int partition, long offset, AuditRecord record)
    {
        lock (_lock)
        {
            List<AuditRecord> log = _seen[partition];
            if (offset == log.Count)
            {
                log.Add(record);
            }
            else if (offset > log.Count || log[(int)offset] != record)
            {
                _ledger.Fault($"{name}/{partition}@{offset}: the consumer got {record} after {log.Count} records.");
            }
        }
    }

    private void Fail(string part, Exception error)
    {
        if (Interlocked.Increment(ref _failed) <= PrintedMax)
        {
            report.Say($"  the {part} of {name} reports: {error.Message}");
        }
    }
}
