using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Segments;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

/// <summary>The engine finds requests that stand still, whatever the store's own timeouts are.</summary>
public sealed class BucketWatchTests
{
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(4);

    private readonly ManualTimeProvider _time = new();
    private readonly HookedObjectStore _objects = new();
    private readonly StoreHealth _health;
    private readonly WatchedReads _reads;
    private readonly BucketWatch _watch;

    public BucketWatchTests()
    {
        _health = new StoreHealth("The object store", "uploads", _time, NullLogger.Instance);
        _reads = new WatchedReads(_objects, _time);
        _watch = new BucketWatch(_health, _reads, "marker", write: null, _time);
    }

    [Fact]
    public void An_upload_fails_since_its_start_although_each_attempt_sends_its_bytes_again()
    {
        long began = _time.GetTimestamp();
        PendingUploads.Upload upload = _health.Uploads.Begin(1000);
        upload.Report(1000);
        for (int second = 0; second < 4; second++)
        {
            _health.OldestFault.ShouldBeNull();
            upload.Report(0);
            upload.Report(500);
            upload.Report(500);
            Pass(seconds: 1);
        }
        _health.OldestFault.ShouldNotBeNull().Since.ShouldBe(began);
        _health.Fault.ShouldBeNull("appends still wait for the upload");

        upload.Dispose();
        Pass(seconds: 1);

        _health.OldestFault.ShouldBeNull();
    }

    [Fact]
    public void A_slow_upload_that_makes_progress_is_no_fault()
    {
        using PendingUploads.Upload upload = _health.Uploads.Begin(1000);
        for (int step = 0; step < 10; step++)
        {
            upload.Report(100);
            Pass(seconds: 3);
            _health.OldestFault.ShouldBeNull();
        }
    }

    [Theory]
    [InlineData(300)]
    [InlineData(1000)]
    public void A_repeated_upload_that_makes_progress_is_no_fault(int sentByFirstAttempt)
    {
        using PendingUploads.Upload upload = _health.Uploads.Begin(1000);
        upload.Report(sentByFirstAttempt);

        SendSlowly(upload).ShouldBeNull();
    }

    [Fact]
    public void An_upload_fails_if_slow_attempts_never_arrive()
    {
        using PendingUploads.Upload upload = _health.Uploads.Begin(1000);
        for (int attempt = 0; attempt < 3; attempt++)
        {
            SendSlowly(upload).ShouldBeNull();
        }

        SendSlowly(upload).ShouldNotBeNull();
    }

    [Fact]
    public async Task Reads_are_refused_only_while_they_fail_and_another_process_can_serve_them()
    {
        await _objects.PutAsync("marker", [new byte[1]], Ct);
        _objects.BeforeRead = (_, _) => throw new ObjectStoreException("no route");
        Pass(seconds: 4);
        await Eventually.TrueAsync(() => _health.ReadFault is not null);
        _health.AnyFault.ShouldBeNull("a hand-over can still store its last records");
        (await Should.ThrowAsync<ObjectStoreException>(() => _reads.ReadAsync("marker", 0, new byte[1], Ct))).Message.ShouldBe("no route");

        _watch.SetReplaced(true);
        _objects.BeforeRead = null;
        (await Should.ThrowAsync<ObjectStoreException>(() => _reads.ReadAsync("marker", 0, new byte[1], Ct))).Message.ShouldContain("other servers");

        await Eventually.TrueAsync(() =>
        {
            Pass(seconds: 1);
            return _health.ReadFault is null;
        });
        _watch.SetReplaced(true);
        (await _reads.ReadAsync("marker", 0, new byte[1], Ct)).ShouldBe(1);
    }

    [Fact]
    public async Task Many_callers_share_a_trial()
    {
        await _objects.PutAsync("marker", [new byte[1]], Ct);

        bool[] results = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => Task.Run(() => _watch.TryAsync(Ct), Ct)));

        results.ShouldAllBe(passed => passed);
        _objects.Reads.ShouldBe(1);
    }

    // One attempt, which takes 20 s. Returns the first fault meanwhile.
    private UploadFault? SendSlowly(PendingUploads.Upload upload)
    {
        UploadFault? first = null;
        upload.Report(0);
        for (int second = 0; second < 20; second++)
        {
            upload.Report(50);
            Pass(seconds: 1);
            first ??= _health.AnyFault;
        }
        return first;
    }

    private void Pass(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _watch.Check(Quiet, Ct);
    }
}
