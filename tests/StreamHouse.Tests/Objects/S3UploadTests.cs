using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Objects;

/// <summary>Uploads to stores with special demands, whole and in parts.</summary>
public sealed class S3UploadTests : IDisposable
{
    private const int InParts = 9_000_000;

    private readonly S3Mock _mock = new();
    private readonly IBucket _store;

    public S3UploadTests() => _store = (_mock.Options with { MultipartFromBytes = 8 << 20 }).Open(PacedClock.Instance, NullLoggerFactory.Instance);

    [Theory]
    [InlineData(100_000)]
    [InlineData(InParts)]
    public async Task An_upload_is_signed_whole_and_reports_each_byte_once(int size)
    {
        // Cloudflare R2 responds like this.
        _mock.Habit = call => call.Headers["x-amz-content-sha256"].StartsWith("STREAMING", StringComparison.Ordinal)
            ? S3Mock.Error(501, "NotImplemented", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD not implemented")
            : null;
        Sum progress = new();

        await _store.PutAsync("a", [new byte[size]], progress, Ct);

        (progress.Bytes, progress.Repeats).ShouldBe((size, 0));
        _store.ChecksBeforeWriting.ShouldBeFalse();
        _mock.Calls.ShouldAllBe(c => !c.Headers.ContainsKey("Content-Encoding") && c.Headers["x-amz-content-sha256"].Length == 64);
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(InParts)]
    public async Task A_bucket_with_Object_Lock_gets_its_checksum(int size)
    {
        _mock.Habit = call => call.Method == "PUT" && !call.Headers.ContainsKey("Content-MD5")
            ? S3Mock.Error(400, "InvalidRequest", "Content-MD5 OR x-amz-checksum- HTTP header is required with Object Lock parameters")
            : null;
        byte[] bytes = new byte[size];
        new Random(size).NextBytes(bytes);

        await _store.PutAsync("a", [bytes.AsMemory(0, 7), bytes.AsMemory(7)], Ct);
        int before = _mock.Calls.Count;
        await _store.PutAsync("b", [new byte[1]], Ct);

        _mock.Keys.ShouldBe(["a", "b"]);
        _mock.Calls.Count.ShouldBe(before + 1, "The store remembers the demand.");
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(InParts)]
    public async Task An_upload_reports_that_it_repeats_a_request(int size)
    {
        int puts = 0;
        _mock.Habit = call => call.Method == "PUT" && Interlocked.Increment(ref puts) == 1 ? S3Mock.Error(503, "SlowDown") : null;
        Sum progress = new();

        await _store.PutAsync("a", [new byte[size]], progress, Ct);

        progress.Repeats.ShouldBe(1);
    }

    [Fact]
    public async Task A_501_with_another_cause_does_not_switch_conditional_writes_off()
    {
        _mock.Habit = call => call.Method == "PUT" ? S3Mock.Error(501, "NotImplemented", "another cause") : null;

        (await Should.ThrowAsync<ObjectStoreException>(_store.PutAsync("a", [new byte[1]], Ct))).Message.ShouldContain("another cause");

        _store.ChecksBeforeWriting.ShouldBeFalse();
    }

    public void Dispose()
    {
        _store.Dispose();
        _mock.Dispose();
    }

    private sealed class Sum : IProgress<long>
    {
        private long _bytes;
        private int _repeats;

        public long Bytes => Interlocked.Read(ref _bytes);

        public int Repeats => Volatile.Read(ref _repeats);

        public void Report(long value)
        {
            Interlocked.Add(ref _bytes, value);
            Interlocked.Add(ref _repeats, value == 0 ? 1 : 0);
        }
    }
}
