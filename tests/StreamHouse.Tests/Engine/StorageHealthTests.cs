using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

public class StorageHealthTests : IDisposable
{
    private readonly ManualTimeProvider _clock = new();
    private readonly LogLines _log = new() { LevelMin = LogLevel.Trace };
    private readonly StorageHealth _health;

    public StorageHealthTests() => _health = new StorageHealth(_clock, _log);

    public void Dispose() => _log.Dispose();

    [Fact]
    public void Failed_writes_count_after_some_seconds_and_time_counts_from_the_last_success()
    {
        _health.Objects.WriteSucceeded();
        _clock.Advance(TimeSpan.FromSeconds(90));
        _health.Objects.WriteFailed(new ObjectStoreException("503, says the test"));
        _clock.Advance(TimeSpan.FromSeconds(2));
        _health.Objects.Describe("objectStore").Error.ShouldBeNull();
        _clock.Advance(TimeSpan.FromSeconds(2));
        _health.Objects.WriteFailed(new ObjectStoreFullException("full, says the test"));

        _health.Objects.Describe("objectStore").ShouldBe(new HealthCheck("objectStore", "full, says the test", TimeSpan.FromSeconds(94)));
        _health.Fault!.Code.ShouldBe(BrokerErrorCode.NoSpace);
        _health.Fault.Step.ShouldBe("uploads");

        _health.Objects.WriteSucceeded();
        _health.Objects.Describe("objectStore").ShouldBe(new HealthCheck("objectStore", null, null));
        _health.Fault.ShouldBeNull();
    }

    [Fact]
    public void Commits_can_fail_while_uploads_succeed()
    {
        _health.Metadata.WriteFailed(new IOException("locked, says the test"));
        _health.Objects.WriteSucceeded();

        _health.Fault!.Step.ShouldBe("commits");
        _health.Fault.Code.ShouldBe(BrokerErrorCode.Overloaded);
        _health.Metadata.WriteSucceeded();
        _health.Fault.ShouldBeNull();
    }

    [Fact]
    public void An_outage_is_one_warning_and_one_line_at_its_end()
    {
        for (int i = 0; i < 5; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(10));
            _health.Objects.CheckFailed("No answer.");
            _health.Objects.WriteFailed(new ObjectStoreException("No answer."));
        }
        // A full store passes checks, so only a write ends the outage.
        _health.Objects.CheckSucceeded();
        _log.Lines.Count.ShouldBe(1);
        _health.Objects.WriteSucceeded();
        _health.Objects.WriteSucceeded();

        _log.Lines.ShouldBe(
        [
            (LogLevel.Warning, "The object store fails: No answer. The server keeps retrying"), (LogLevel.Information, "The object store works again after 40 s"),
        ]);
    }
}
