using System.Buffers;
using System.Globalization;
using System.Text;
using StreamHouse.Cli.Segments;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Tests.Cli;

/// <summary>Tests of times, lines and escapes.</summary>
public sealed class TextTests
{
    private static readonly DateTimeOffset Now = new(2026, 6, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(1000L, "zstd", "1000 75 % zstd")]
    [InlineData(200L, "none,gzip", "200 -25 % none,gzip")]
    [InlineData(null, "", "- - -")]
    public void Savings_of_compression_are_shown_if_they_are_known(long? uncompressed, string codecs, string expected)
    {
        SegmentInfo segment = new(0, 0, 10, 1, "key", 0, 250, 10, 0)
        {
            UncompressedLength = uncompressed,
            Codecs = codecs.Split(',', StringSplitOptions.RemoveEmptyEntries),
        };

        $"{SegmentSavings.Uncompressed(segment)} {SegmentSavings.Percent(segment)} {SegmentSavings.Codec(segment)}".ShouldBe(expected);
    }

    [Theory]
    [InlineData("500ms", 500)]
    [InlineData("10s", 10_000)]
    [InlineData("1.5m", 90_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("2d", 172_800_000)]
    public void Durations_are_read(string text, long ms)
    {
        TimeSpan duration = Durations.Parse(text);
        duration.TotalMilliseconds.ShouldBe(ms);
    }

    [Theory]
    [InlineData("")]
    [InlineData("10")]
    [InlineData("m")]
    [InlineData("10x")]
    [InlineData("-5s")]
    [InlineData("30m1h")]
    [InlineData("1m1m")]
    [InlineData("99999999999d")]
    public void Other_texts_are_no_durations(string text) => Should.Throw<FormatException>(() => Durations.Parse(text));

    [Theory]
    [InlineData("10m", "2026-06-01T11:50:00Z")]
    [InlineData("2026-01-31T12:00:00Z", "2026-01-31T12:00:00Z")]
    [InlineData("2026-01-31T12:00:00", "2026-01-31T12:00:00Z")]
    [InlineData("2026-01-31T12:00:00+02:00", "2026-01-31T10:00:00Z")]
    [InlineData("1700000000000", "2023-11-14T22:13:20Z")]
    public void Moments_are_read(string text, string expected)
    {
        DateTimeOffset moment = Times.Parse(text, Now);
        moment.ShouldBe(DateTimeOffset.Parse(expected, CultureInfo.InvariantCulture));
    }

    [Theory]
    [InlineData(0, "0 s")]
    [InlineData(42, "42 s")]
    [InlineData(672, "11 min 12 s")]
    [InlineData(7_500, "2 h 5 min")]
    [InlineData(273_600, "3 d 4 h")]
    public void Durations_are_written_with_two_units(int seconds, string expected) =>
        TimeText.FormatDuration(TimeSpan.FromSeconds(seconds)).ShouldBe(expected);

    [Theory]
    [InlineData(0, "0 records")]
    [InlineData(1, "1 record")]
    [InlineData(12_345, "12,345 records")]
    public void Nouns_follow_their_number(long count, string expected) => Plural.Of(count, "record").ShouldBe(expected);

    [Theory]
    [InlineData("localhost", "http://localhost:50051")]
    [InlineData("localhost:80", "http://localhost:80")]
    [InlineData("http://10.0.0.7", "http://10.0.0.7:50051")]
    [InlineData("http://10.0.0.7:80/", "http://10.0.0.7:80")]
    [InlineData("https://streams.example", "https://streams.example:50051")]
    [InlineData("[::1]", "http://[::1]:50051")]
    [InlineData("[::1]:6000", "http://[::1]:6000")]
    public void Addresses_get_a_scheme_and_the_grpc_port(string text, string expected)
    {
        GlobalOptions.TryNormalize(text, out string address).ShouldBeTrue();
        address.ShouldBe(expected);
    }

    [Fact]
    public async Task Lines_are_cut_whatever_the_reads_bring()
    {
        byte[] bytes = Encoding.UTF8.GetBytes("one\r\n\ntwo\n" + new string('x', 200_000) + "\nlast\r");
        foreach (int readBytes in (int[])[1, 7, 65_536])
        {
            LineReader reader = new(new SlowStream(bytes, readBytes), isRaw: true);
            List<string> lines = [];
            while (await reader.ReadAsync(CancellationToken.None))
            {
                lines.Add(Encoding.UTF8.GetString(reader.Current.Span));
            }

            lines.ShouldBe(["one", "", "two", new string('x', 200_000), "last\r"]);
            reader.LineNumber.ShouldBe(5);
        }
    }

    [Fact]
    public async Task Line_over_the_limit_is_refused()
    {
        LineReader reader = new(new MemoryStream(new byte[200_000]), lineBytesMax: 100_000);

        InvalidDataException error = await Should.ThrowAsync<InvalidDataException>(async () => await reader.ReadAsync(CancellationToken.None));

        error.Message.ShouldContain("Line 1");
    }

    [Theory]
    [InlineData("plain text", "plain text")]
    [InlineData("é 日本 🎉", "é 日本 🎉")]
    [InlineData("a\tb\nc\rd\\e", @"a\tb\nc\rd\\e")]
    [InlineData("\u001b[31mred\u0085", @"\u{1B}[31mred\u{85}")]
    public void Text_cannot_command_a_terminal(string text, string expected) => Escape(Encoding.UTF8.GetBytes(text)).ShouldBe(expected);

    [Fact]
    public void Bytes_that_are_no_text_are_shown_as_such() => Escape([(byte)'a', 0xFF, 0xC3]).ShouldBe(@"a\xFF\xC3");

    private static string Escape(byte[] bytes)
    {
        ArrayBufferWriter<byte> output = new();
        ForeignText.Write(output, bytes);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private sealed class SlowStream(byte[] bytes, int readBytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(readBytes, buffer.Length)], cancellationToken);
    }
}
