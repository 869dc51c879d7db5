using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Segments;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>Large batches bypass a node log that falls behind. The scenario "long writes" of the simulation adds random faults.</summary>
public sealed class LogBypassTests : IAsyncLifetime
{
    private const int BypassBytes = 64 << 10;

    private readonly ManualTimeProvider _clock = new();
    private readonly ConcurrentQueue<string> _frames = new();
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync(EngineRig.Options with { NodeLog = EngineRig.Options.NodeLog with { BypassBytes = BypassBytes } }, _clock);
        _topic = await _rig.CreateTopicAsync("t", 2, Durability.Local, ("retention.ms", "-1"));
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task A_batch_is_written_once_and_acknowledged_after_its_commit()
    {
        Task<AppendResult> bypassed = await BypassAsync();
        bypassed.IsCompleted.ShouldBeFalse();
        _rig.Status(_topic).HighWatermark.ShouldBe(3);

        _rig.Objects.Open();

        (await AnswerAsync(bypassed)).Durability.ShouldBe(AckDurability.Local);
        _rig.Status(_topic).TieredEndOffset.ShouldBe(4);
        await _rig.AppendAsync(_topic, "e");
        IsLogged('d').ShouldBeFalse();
        await _rig.CrashAsync();
        (await ReadAsync()).ShouldBe("abcde");
    }

    [Fact]
    public async Task An_open_bypass_waits_for_uploads_so_that_they_take_no_pauses()
    {
        _rig.Broker.AreUploadsAwaited().ShouldBeFalse();

        _ = await BypassAsync();

        _rig.Broker.AreUploadsAwaited().ShouldBeTrue();
        _rig.Objects.Open();
    }

    [Fact]
    public async Task A_stop_waits_for_uploads_so_that_they_take_no_pauses()
    {
        await _rig.Broker.StopAsync(uploadNodeLog: true, CancellationToken.None);

        _rig.Broker.AreUploadsAwaited().ShouldBeTrue();
    }

    [Fact]
    public async Task A_small_batch_follows_its_partition_and_leaves_no_gap_after_a_crash()
    {
        _ = await BypassAsync();

        Task<AppendResult> behind = _rig.Append(_topic, EngineRig.Batch(["e"]));
        await AnswerAsync(_rig.Append(_topic, EngineRig.Batch(["other"]), partition: 1));

        behind.IsCompleted.ShouldBeFalse();
        await _rig.CrashAsync();
        (await ReadAsync()).ShouldBe("abc");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_log_takes_the_batch_if_uploads_hang_or_fail(bool fail)
    {
        Task<AppendResult> bypassed = await BypassAsync();
        DateTimeOffset began = _clock.GetUtcNow();
        if (fail)
        {
            _rig.Objects.Failing = (new ObjectStoreFullException("full"), false);
            _rig.Objects.Open();
        }

        await PassAsync(bypassed, fail ? TimeSpan.FromMilliseconds(1) : LogBypass.UploadTime);

        (_clock.GetUtcNow() - began < LogBypass.UploadTime).ShouldBe(fail);
        await _rig.CrashAsync();
        (await ReadAsync()).ShouldBe("abcd");
    }

    [Fact]
    public async Task The_last_batch_of_a_long_write_does_not_wait_for_an_object()
    {
        Task<AppendResult> bypassed = await BypassAsync();
        _rig.Objects.Open();
        await AnswerAsync(bypassed);

        await PassAsync(_rig.Append(_topic, EngineRig.Batch([new string('e', 2000)])), TimeSpan.FromMilliseconds(5));

        IsLogged('e').ShouldBeTrue();
        _rig.Status(_topic).TieredEndOffset.ShouldBe(4);
    }

    [Fact]
    public async Task A_clean_stop_keeps_a_batch_that_was_answered_early()
    {
        await AnswerAsync(await BypassAsync(Acks.Leader));
        IsLogged('d').ShouldBeFalse();

        await _rig.RestartAsync();

        (await ReadAsync()).ShouldBe("abcd");
    }

    [Fact]
    public async Task An_object_that_overtakes_the_log_leaves_no_file_in_use()
    {
        Task<AppendResult> bypassed = await BypassAsync(opensLog: false);
        _rig.Objects.Open();
        await AnswerAsync(bypassed);
        _rig.Log.Open();

        // Another partition fills more files than the log may have.
        for (int i = 0; i < 40; i++)
        {
            await PassAsync(_rig.Append(_topic, EngineRig.Batch([new string('x', 900_000)]), partition: 1), LogBypass.FillTime);
            await _rig.TierAsync(_topic, partition: 1);
            _clock.Advance(LogBypass.UploadTime);
        }

        (await ReadAsync()).ShouldBe("abcd");
    }

    [Fact]
    public async Task Batches_for_a_bucket_always_take_the_log()
    {
        await AnswerAsync(await BypassAsync(isFolder: false));

        IsLogged('d').ShouldBeTrue();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_log_takes_a_batch_whose_upload_hangs_whatever_other_partitions_do(bool othersWrite)
    {
        Task<AppendResult> first = await BypassAsync();
        _rig.Objects.Open();
        await AnswerAsync(first);
        TaskCompletionSource hanging = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _rig.Objects.BeforePut = (_, ct) =>
        {
            _rig.Objects.BeforePut = null;
            return hanging.Task.WaitAsync(ct);
        };
        Task<AppendResult> stuck = _rig.Append(_topic, EngineRig.Batch([new string('e', BypassBytes)]));
        await Eventually.TrueAsync(() => _rig.Objects.BeforePut is null);

        for (int i = 0; i < 40 && !stuck.IsCompleted; i++)
        {
            _clock.Advance(LogBypass.UploadTime / 4);
            await AnswerAsync(_rig.Append(_topic, EngineRig.Batch([new string('x', othersWrite ? BypassBytes : 1)]), partition: 1));
        }

        try
        {
            // The bypass may have set its timer only now. These steps never add up to the limit of an upload.
            await PassAsync(stuck, TimeSpan.FromMilliseconds(1));
        }
        finally
        {
            hanging.SetResult();
        }
    }

    [Fact]
    public async Task A_batch_that_the_log_takes_after_all_counts_once_towards_the_next_upload()
    {
        Task<AppendResult> first = await BypassAsync();
        _rig.Objects.Open();
        await AnswerAsync(first);
        await Eventually.TrueAsync(() => _rig.Broker.Uploads.InFlight == 0);
        byte[] batch = EngineRig.Batch([new string('e', BypassBytes / 2)]);
        var queue = (UploadQueue<PartitionWriter>)typeof(SegmentUploader).GetField("_queue", BindingFlags.NonPublic | BindingFlags.Instance)!
            .GetValue(_rig.Broker.Uploads.Local)!;

        await PassAsync(_rig.Append(_topic, batch), TimeSpan.FromMilliseconds(5));

        queue.Bytes.ShouldBe(batch.Length);
    }

    private static async Task<AppendResult> AnswerAsync(Task<AppendResult> append)
    {
        AppendResult answer = await append.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
        answer.Error.ShouldBe(BrokerErrorCode.None, answer.Message);
        return answer;
    }

    // The upload of a hangs. The log writes b, and c waits for it. So d takes the bypass.
    private async Task<Task<AppendResult>> BypassAsync(Acks acks = Acks.All, bool opensLog = true, bool isFolder = true)
    {
        _rig.Stored.IsLocal = isFolder;
        await _rig.RestartAsync();
        _rig.Log.BeforeWrite = frame => _frames.Enqueue(Encoding.Latin1.GetString(frame.Span));
        await _rig.AppendAsync(_topic, "a");
        _rig.Objects.Close();
        _rig.Broker.Uploads.Flush();
        await Eventually.TrueAsync(() => _rig.Broker.Uploads.InFlight == 1);
        _rig.Log.Close();
        _ = _rig.Append(_topic, EngineRig.Batch(["b"]));
        await Eventually.TrueAsync(() => _rig.Broker.Engine.Core.NodeLog.PromisedBytes == 0);
        Task<AppendResult> logged = _rig.Append(_topic, EngineRig.Batch([new string('c', BypassBytes)]));
        Task<AppendResult> bypassed = _rig.Append(_topic, EngineRig.Batch([new string('d', BypassBytes)]), acks: acks);

        // If the log wrote c before the second upload has sealed it, c could count again. The next batch would then begin an upload.
        await Eventually.TrueAsync(() => !isFolder || _rig.Broker.Uploads.InFlight == 2);
        if (opensLog)
        {
            _rig.Log.Open();
            await AnswerAsync(logged);
        }
        return bypassed;
    }

    private async Task PassAsync(Task<AppendResult> append, TimeSpan step)
    {
        await Eventually.TrueAsync(() =>
        {
            _clock.Advance(step);
            return append.IsCompleted;
        });
        await AnswerAsync(append);
    }

    private bool IsLogged(char letter) => _frames.Any(frame => frame.Contains(new string(letter, 1000), StringComparison.Ordinal));

    private async Task<string> ReadAsync() => string.Concat((await _rig.ReadAllAsync(_topic)).Select(record => record[^1]));
}
