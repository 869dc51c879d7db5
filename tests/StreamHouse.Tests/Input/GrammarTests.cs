using StreamHouse.Cli.Shell;
using StreamHouse.PlainText;
using StreamHouse.Services.Settings;
using StreamHouse.WebConsole.Parts;
using StreamHouse.WebConsole.Records;

namespace StreamHouse.Tests.Input;

public sealed class GrammarTests
{
    private static readonly DateTimeOffset Now = new(2026, 6, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("3 d", 259_200)]
    [InlineData(" 3\u00A0Days ", 259_200)]
    [InlineData("1h 30min", 5400)]
    [InlineData("1.5H", 5400)]
    [InlineData("PT1H30M", 5400)]
    [InlineData("01:30:00", 5400)]
    [InlineData("1:00:00:01", 86_401)]
    [InlineData("2w", 1_209_600)]
    [InlineData("0", 0)]
    public void Durations_are_understood(string text, int seconds) => Durations.Parse(text).ShouldBe(TimeSpan.FromSeconds(seconds));

    [Theory]
    [InlineData("3", "needs its unit")]
    [InlineData("1h30", "needs its unit")]
    [InlineData("1,5h", "comma")]
    [InlineData("3M", "ambiguous")]
    [InlineData("1:30", "ambiguous")]
    [InlineData("1 year", "write days")]
    [InlineData("P1M", "not a duration")]
    [InlineData("99999999999999999999999999999999d", "too large")]
    public void Doubtful_durations_are_refused(string text, string cause) =>
        Should.Throw<FormatException>(() => Durations.Parse(text)).Message.ShouldContain(cause);

    [Theory]
    [InlineData("15m", "2026-06-01T11:45:00")]
    [InlineData("2 hours ago", "2026-06-01T10:00:00")]
    [InlineData("now-1d", "2026-05-31T12:00:00")]
    [InlineData("now", "2026-06-01T12:00:00")]
    [InlineData("09:05", "2026-06-01T09:05:00")]
    [InlineData("2026-04-03 14:05 UTC", "2026-04-03T14:05:00")]
    [InlineData("2026-04-03 14:05:00 +0200", "2026-04-03T12:05:00")]
    [InlineData("2026/04/03", "2026-04-03T00:00:00")]
    [InlineData("20260403T140500Z", "2026-04-03T14:05:00")]
    [InlineData("13.04.2026 14:05", "2026-04-13T14:05:00")]
    [InlineData("4/13/2026 2:05 PM", "2026-04-13T14:05:00")]
    [InlineData("3 March 2026", "2026-03-03T00:00:00")]
    [InlineData("3 Apr 14:05", "2026-04-03T14:05:00")]
    [InlineData("20 May", "2026-05-20T00:00:00")]
    [InlineData("Apr 3 14:05:09", "2026-04-03T14:05:09")]
    [InlineData("03-Apr-2026 14:05", "2026-04-03T14:05:00")]
    [InlineData("Fri, 03 Apr 2026 14:05:00 GMT", "2026-04-03T14:05:00")]
    [InlineData("Fri Apr  3 14:05:00 UTC 2026", "2026-04-03T14:05:00")]
    [InlineData("@1700000000", "2023-11-14T22:13:20")]
    [InlineData("0", "1970-01-01T00:00:00")]
    [InlineData("36500d", "1970-01-01T00:00:00")]
    public void Times_are_understood(string text, string expected) => Times.Format(Times.ParseMs(text, Now)).ShouldBe($"{expected}.000Z");

    [Theory]
    [InlineData("03.04.2026", "2026-04-03 or 2026-03-04")]
    [InlineData("14:05 3/4/2026", "ambiguous")]
    [InlineData("03-04-26", "two digits")]
    [InlineData("1798302700", "seconds")]
    [InlineData("20260403", "looks like a date")]
    [InlineData("202604031405", "looks like a date")]
    [InlineData("1798302700000000", "microseconds")]
    [InlineData("1798302700s", "neither")]
    [InlineData("3.5", "neither")]
    [InlineData("26-Apr-03", "four digits")]
    [InlineData("2026", "looks like a date")]
    [InlineData("2026.5", "neither")]
    [InlineData("1798302700.5 sec", "neither")]
    [InlineData("2026-02-30", "neither")]
    [InlineData("2026-04-03 14:05 CET", "offset")]
    public void Doubtful_times_are_refused(string text, string cause) =>
        Should.Throw<FormatException>(() => Times.Parse(text, Now)).Message.ShouldContain(cause);

    [Theory]
    [InlineData("1,048,576", 1_048_576)]
    [InlineData("1.5 MB", 1_500_000)]
    [InlineData("64mib", 67_108_864)]
    [InlineData("2Ki", 2048)]
    [InlineData("10 kB/s", 10_000)]
    public void Sizes_are_understood(string text, long bytes) => Sizes.ParseRate(text).ShouldBe(bytes);

    [Theory]
    [InlineData("10M", "ambiguous")]
    [InlineData("1,5 GB", "comma")]
    [InlineData("1.000", "no point")]
    [InlineData("3 d", "not a size")]
    [InlineData("99999 PiB", "too large")]
    public void Doubtful_sizes_are_refused(string text, string cause) =>
        Should.Throw<FormatException>(() => Sizes.Parse(text)).Message.ShouldContain(cause);

    [Theory]
    [InlineData("retention.ms", "600.000 ms")]
    [InlineData("producer_byte_rate", "100Mb/s")]
    public void Doubtful_settings_are_refused(string name, string text) =>
        Should.Throw<FormatException>(() => SettingUnits.ToStored(name, text)).Message.ShouldContain("ambiguous");

    [Fact]
    public void Whatever_the_product_prints_is_read_again()
    {
        for (long n = 1; n < 10_000_000_000_000; n = (n * 3) + 1)
        {
            TimeSpan time = TimeSpan.FromMilliseconds(n), brief = TimeSpan.FromMicroseconds(n);
            Durations.Parse(SettingText.Format(brief)).ShouldBe(brief);
            Durations.Parse(Formats.Duration(brief)).ShouldBe(brief, (brief / 100) + TimeSpan.FromTicks(1));
            Durations.Parse(Formats.Duration(time)).ShouldBe(time, time / 100);
            Durations.Parse(TimeText.FormatDuration(time)).ShouldBe(time, (time / 24) + TimeSpan.FromSeconds(1));
            ((double)Sizes.ParseRate(Formats.ByteRate(n))).ShouldBe(n, n / 100.0);
            ((double)Sizes.Parse(ByteText.Format(n))).ShouldBe(n, n / 20.0);
            (Times.ParseMs(Times.Format(n), Now), Times.ParseMs(RecordText.Time(n), Now)).ShouldBe((n, n));
            foreach (string name in (string[])["retention.ms", "retention.bytes", "segment.ms", "producer_byte_rate"])
            {
                string[] values = [$"{n}", $"{n * 1000}", "-1", $"{long.MaxValue}"];
                values.Select(v => SettingUnits.ToStored(name, SettingUnits.ToTyped(name, v))).ShouldBe(values);
            }
        }
    }

    [Theory]
    [InlineData("source = web", "source", "web")]
    [InlineData("source: web", "source", "web")]
    [InlineData("app:source=a: b", "app:source", "a: b")]
    [InlineData("link: /a?b=c", "link", "/a?b=c")]
    public void Headers_are_read_as_meant(string text, string name, string value) => HeaderText.Split(text).ShouldBe((name, value));
}
