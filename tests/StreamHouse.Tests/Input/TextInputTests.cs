using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Hosting.Engines;
using StreamHouse.Hosting.Settings;
using StreamHouse.PlainText;
using StreamHouse.Rpc.Tls;
using StreamHouse.Server.CommandLine;
using StreamHouse.Server.Logs;
using StreamHouse.Services.Browsing.Showing;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Settings;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Input;

public sealed class TextInputTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public static MatrixTheoryData<string, string> Forms => new(["plain", "utf-8", "utf-16", "utf-16BE"], ["\n", "\r\n", "\r"]);

    public void Dispose() => File.Delete(_file);

    [Theory]
    [MemberData(nameof(Forms))]
    public async Task Lines_settings_and_secrets_are_the_same_in_every_form(string form, string end)
    {
        (string encoding, string mark) = form == "plain" ? ("utf-8", "") : (form, "\uFEFF");
        string[] lines = ["a", "Zürich 🎉", "", new string('日', 70_000), "last"];
        foreach (int readBytes in (int[])[2, 3, 1 << 20])
        {
            LineReader reader = new(new Dribble(Save(lines), readBytes));
            foreach (string? line in lines.Append(null))
            {
                (await reader.ReadTextAsync(CancellationToken.None)).ShouldBe(line);
            }
        }
        TextInput.Lines(TextInput.ToUtf8(Save(lines))).Select(line => line.Number).ShouldBe([1, 2, 4, 5]);
        Bind(Save("{ // a comment", "\"DataDir\": \"Zürich\" }")).Get<ServerOptions>().DataDir.ShouldBe("Zürich");
        await File.WriteAllBytesAsync(_file, Save("pässword ", ""));
        TextInput.ReadSecret(_file).ShouldBe("pässword ");

        byte[] Save(params string[] text) => Encoding.GetEncoding(encoding).GetBytes(mark + string.Join(end, text));
    }

    [Fact]
    public void Other_encodings_and_huge_files_get_their_cause()
    {
        Should.Throw<InvalidSettingsException>(() => Bind(Encoding.Latin1.GetBytes("{\n\"DataDir\":\"Zürich\"}"))).Message
            .ShouldContain("Line 2 is not valid UTF-8 text. It may have an encoding such as Windows-1252");
        Should.Throw<ArgumentException>(new LoginOptions { User = "a", PasswordPath = _file }.Validate).Message.ShouldContain("Windows-1252");
        Bind(Encoding.Latin1.GetBytes("{\"DataDir\":\"a\" /* für Zürich */}")).Get<ServerOptions>().DataDir.ShouldBe("a");
        Should.Throw<InvalidSettingsException>(() => Bind(Encoding.Unicode.GetBytes("{}"))).Message.ShouldContain("Save it as UTF-8");
        Should.Throw<InvalidDataException>(() => TextInput.Decode((byte[])[0xEF, 0xBB, 0xBF, 13, 10, 0xFC])).Message.ShouldStartWith("Line 2 ");
        Should.Throw<InvalidSettingsException>(() => Bind(new byte[TextInput.FileBytesMax + 1])).Message.ShouldContain("larger than 4 MiB");
        Should.Throw<InvalidDataException>(() => new TlsFiles("", "", _file).Read()).Message.ShouldContain("larger than 4 MiB");
    }

    [Fact]
    public async Task Lines_before_a_wrong_byte_are_read_and_its_own_is_named()
    {
        LineReader reader = new(new MemoryStream([.. "a \uFFFD\n"u8, .. Encoding.Latin1.GetBytes("Zürich\n")]));

        (await reader.ReadTextAsync(Ct)).ShouldBe("a \uFFFD");

        (await Should.ThrowAsync<InvalidDataException>(() => reader.ReadTextAsync(Ct))).Message.ShouldStartWith("Line 2 ");
    }

    [Theory]
    [InlineData("FFFE 6100 0A00 7B")]
    [InlineData("FFFE 6100 0A00 3CD8 0A00")]
    [InlineData("FEFF 0061 000A DF89 0062")]
    public async Task Half_a_character_of_utf16_is_refused(string hex)
    {
        byte[] file = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
        LineReader reader = new(new MemoryStream(file));

        (await reader.ReadTextAsync(Ct)).ShouldBe("a");

        (await Should.ThrowAsync<InvalidDataException>(() => reader.ReadTextAsync(Ct))).Message.ShouldStartWith("Line 2 ");
        Should.Throw<InvalidSettingsException>(() => Bind(file)).Message.ShouldContain("Line 2 ");
    }

    [Fact]
    public void Certificate_in_utf16_without_a_mark_gets_its_cause()
    {
        File.WriteAllBytes(_file, Encoding.Unicode.GetBytes("-----BEGIN CERTIFICATE-----"));

        Should.Throw<InvalidDataException>(() => new TlsFiles("", "", _file).Read()).Message.ShouldContain("save it as UTF-8");
    }

    [Theory]
    [InlineData(@"data\r", "line end")]
    [InlineData("$HOME/data", "variable")]
    [InlineData("~bob/data", "~USER")]
    public void Path_that_would_make_a_new_folder_by_mistake_is_refused(string path, string cause) =>
        Should.Throw<InvalidSettingsException>(() => Bind(Encoding.UTF8.GetBytes($$"""{"DataDir":"{{path}}"}"""))).Message.ShouldContain(cause);

    [Fact]
    public void Settings_take_the_home_folder_and_units_and_show_no_secret()
    {
        var shown = Bind("""
            {"DataDir":"~/streams","NodeLog":{"FileBytes":"8 MiB"},"Console":{"LoginLifetime":"1h30m"},"S3":{"AccessKeyId":"a","SecretAccessKey":"b"}}
            """u8.ToArray()).InForce.ToDictionary(row => row.Setting.Key, row => row.Shown);

        shown["DataDir"].ShouldBe(
            Path.Join(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify), "streams"));
        (shown["NodeLog:FileBytes"], shown["Console:LoginLifetime"], shown["S3:SecretAccessKey"]).ShouldBe(("8 MiB", "90m", null));
    }

    [Theory]
    [InlineData("avro", "\uFEFF{\"type\":\"record\",\"name\":\"A\",\r\"fields\":[]}")]
    [InlineData("protobuf", "\uFEFFsyntax = \"proto3\"; // a comment\rmessage A { int32 id = 1; }")]
    public void Schema_may_have_a_mark_and_any_line_end(string type, string text) =>
        CompiledRules.Of(new Services.Security.Rules.RecordRules("t", new StoredSchema(type, text, ""))).Decoder.ShouldNotBeNull();

    [Theory]
    [InlineData(@"J\u00FCrgen O\u0027Neil \uD83C\uDF89", "Jürgen O'Neil 🎉")]
    [InlineData(@"\u0022\\u00FC\n\u001B\/", @"\""\\u00FC\n\u001B/")]
    [InlineData(@"\uD83C \u00F", @"\uD83C \u00F")]
    [InlineData(@"cut\", @"cut\")]
    public void Escapes_of_json_become_text(string json, string expected) =>
        Encoding.UTF8.GetString(JsonText.Unescape(Encoding.UTF8.GetBytes(json), new byte[json.Length], staysJson: true)).ShouldBe(expected);

    [Fact]
    public void Log_keeps_foreign_text_as_text()
    {
        const string Name = "a\e[2J\nFATAL\u202E";
        StringWriter log = new();

        new TextLogFormatter().Write(new LogEntry<string>(LogLevel.Warning, "c", default, Name, new IOException(Name), (text, _) => text), null, log);

        log.ToString().ShouldEndWith("c: a\\u{1B}[2J\\nFATAL\\u{202E}\n  System.IO.IOException: a\\u{1B}[2J\n  FATAL\\u{202E}\n");
    }

    [Fact]
    public void Log_of_a_host_gets_the_same_escapes()
    {
        using LogLines log = new();
        using HostLogs host = new(log);

        host.CreateLogger("c").Log(LogLevel.Warning, default, "a\e[2J\nFATAL", null, (text, _) => text);

        log.All.ShouldHaveSingleItem().ShouldEndWith(@"a\u{1B}[2J\nFATAL");
    }

    private ServerSettings Bind(byte[] file)
    {
        File.WriteAllBytes(_file, file);
        SettingValues values = new(ProgramFeatures.Settings);
        values.AddFile(_file);
        return values.Bind();
    }

    private sealed class Dribble(byte[] bytes, int readBytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..Math.Min(Position < 100 ? readBytes : 9_999, buffer.Length)], cancellationToken);
    }
}
