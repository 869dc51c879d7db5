using System.Text;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Everyday;

public sealed class ImportTests(EverydayServer server) : EverydayTest(server)
{
    [Theory]
    [InlineData("utf-8", "\uFEFFbob:Zürich\r\nbob:2\r\n", ":")]
    [InlineData("utf-16", "\uFEFFbob:Zürich\r\nbob:2\r\n", ":")]
    [InlineData("utf-8", "\nbob:Zürich\n \n\uFEFFbob:2\n\n", ":")]
    [InlineData("utf-8", "bob\tZürich\rbob\t2", @"\t")]
    public async Task Saved_file_gives_the_records_of_a_clean_one(string encoding, string text, string separator)
    {
        string topic = await TopicAsync(7);

        (await PipeAsync(Encoding.GetEncoding(encoding).GetBytes(text), "produce", topic, "--key-separator", separator)).ExitCode.ShouldBe(0);

        (await ReadAsync(topic)).ShouldBe(["bob|Zürich", "bob|2"]);
    }

    [Fact]
    public async Task Other_encoding_is_refused_unless_the_input_is_raw()
    {
        (string topic, byte[] file) = (await TopicAsync(), Encoding.Latin1.GetBytes("Zürich\n\na\rb\n"));

        (await PipeAsync(file, "produce", topic)).Error.ShouldMatch("(?s)0 records were written.*Windows-1252.*--input raw");
        await PipeAsync(file, "produce", topic, "--input", "raw");

        (await RunAsync("consume", topic, "-o", "raw")).OutputBytes.ShouldBe(file);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task Http_reads_bodies_with_a_mark(string encoding)
    {
        (await PostAsync("/v1/topics", Save($$$"""{"name":"{{{encoding}}}","config":{"retention.ms":"3 d"}}"""), "application/json"))
            .ShouldContain("259200000");
        await PostAsync($"/v1/topics/{encoding}/records", Save("""{"records":[{"key":"k","value":"ü"}]}"""), "application/json");
        await PostAsync($"/v1/topics/{encoding}/records", Save("{\"key\":\"k\",\"value\":\"b\"}\r\r{\"key\":\"k\",\"value\":\"c\"}"));

        (await ReadAsync(encoding)).ShouldBe(["k|ü", "k|b", "k|c"]);

        byte[] Save(string text) => Encoding.GetEncoding(encoding).GetBytes("\uFEFF" + text);
    }

    [Fact]
    public async Task Each_export_is_imported_byte_for_byte_by_streamctl_and_http()
    {
        string source = await TopicAsync(3, "retention.ms=no limit");
        RecordHeader[] headers = [new("a", Utf8("ü")), new("a", new byte[] { 0xFF }), new("none", null), new("", Array.Empty<byte>())];
        byte[]?[] values = [null, [], [0, 0, 0, 7], [0xFF, 0], [0x81, 0xA1, (byte)'a', 1], Utf8(" {\n\"a\": \"\\u00FC\"}\r\n"), Utf8("[1.0]"),
            Utf8("null"), Utf8("\e\"\n")];
        await using Producer producer = Client.CreateProducer();
        foreach ((byte[]? key, byte[]? value) in values.SelectMany(key => values.Select(value => (key, value))))
        {
            await producer.EnqueueAsync(source, key, value, headers, DateTimeOffset.FromUnixTimeMilliseconds(key is null ? -1 : 1_798_302_700));
        }
        await producer.FlushAsync(Ct);
        byte[][] exports =
            [(await RunAsync("consume", source, "-o", "json")).OutputBytes,
                await Http.GetByteArrayAsync($"/v1/topics/{source}/records/lines?order=oldest", Ct)];

        foreach (byte[] export in exports)
        {
            (string piped, string posted) = (await TopicAsync(3, "retention.ms=-1"), await TopicAsync(3, "retention.ms=-1"));
            (await PipeAsync(export, "produce", piped, "--input", "json")).Error.ShouldBe("");
            (await PostAsync($"/v1/topics/{posted}/records", export)).ShouldStartWith("200");

            (await AllAsync(piped)).ShouldBe(await AllAsync(source));
            (await AllAsync(posted)).ShouldBe(await AllAsync(source));
        }
        (await PipeAsync(exports[0], "produce", await TopicAsync(), "-i", "json"))
            .Error.ShouldContain("72 records were older than the topic's retention of 7 d");
        (await PipeAsync(exports[0], "produce", await TopicAsync(), "-i", "json", "--keep-partitions")).Error.ShouldContain("has no partition");
        (await PipeAsync(exports[0], "produce", await TopicAsync())).Error.ShouldContain("pass --input json");

        async Task<string[]> AllAsync(string topic) =>
            [.. (await RunAsync("consume", topic, "-o", "json")).Lines.Select(line => line.Replace(topic, "", StringComparison.Ordinal)).Order()];
    }

    [Theory]
    [InlineData("""{"value":""", "not valid JSON")]
    [InlineData("""{"vaule":"a"}""", "unknown")]
    [InlineData("{\0}\0", "Save it as UTF-8")]
    [InlineData("""{"\uD800":"a"}""", "line 4")]
    [InlineData("""{"value":"a","timestamp":1798302700}""", "looks like seconds")]
    [InlineData("""{"value":"a","timestamp":"03.04.2026"}""", "ambiguous")]
    [InlineData("""{"offset":1,"value":"a","isCut":true}""", "was cut")]
    [InlineData("""{"offset":1,"value":"***","isMasked":true}""", "was masked")]
    [InlineData("""{"offset":1,"value":{},"format":"avro"}""", "was decoded")]
    [InlineData("""{"value":"LARGE"}""", "max.message.bytes")]
    public async Task Failed_import_names_the_line_and_what_was_written(string line, string cause)
    {
        string topic = await TopicAsync(1, "max.message.bytes=1 kB");
        byte[] file = Utf8(
            $"{{\"value\":\"1\"}}\n\n{{\"value\":\"2\"}}\n{line.Replace("LARGE", new('x', 2000), StringComparison.Ordinal)}\n{{\"value\":\"3\"}}");

        CliRun run = await PipeAsync(file, "produce", topic, "--input", "json");

        run.ExitCode.ShouldNotBe(0);
        run.Error.ShouldMatch($"(?s)stopped at line 4. 2 records were written.*{cause}");
        (await ReadAsync(topic)).ShouldBe(["|1", "|2"]);
        (await PostAsync($"/v1/topics/{topic}/records", file)).ShouldMatch("^4.*line 4.*(No record was written|Records written: 3)");
    }

    [Fact]
    public async Task Export_that_a_tool_has_filled_with_nulls_or_a_person_has_edited_is_imported_as_it_reads()
    {
        string topic = await TopicAsync(1, "retention.ms=-1");

        await RunAsync(
            "produce", topic, "-i", "json",
            """{"value":"a","format":"text","storedBase64":null,"timestampMs":null,"timestamp":77.0,"partition":"0"}""",
            """{"offset":0,"value":["edited"],"format":"json","storedBase64":"Wwpd","timestamp":78}""");

        (await RunAsync("consume", topic, "-o", "template={{ timestampMs }} {{ value }}")).Lines.ShouldBe(["77 a", """78 ["edited"]"""]);
    }

    [Fact]
    public async Task Arguments_without_a_key_come_back_in_order()
    {
        (string topic, string[] values) = (await TopicAsync(8), [.. Enumerable.Range(0, 20).Select(i => $"{i}")]);

        CliRun run = await RunAsync(["produce", topic, "-o", "json", .. values]);

        run.Json.GetProperty("partitions").GetArrayLength().ShouldBe(1);
        (await ReadAsync(topic)).ShouldBe(values.Select(value => $"|{value}"));
    }

    [Theory]
    [InlineData("crc32", "murmur2")]
    [InlineData("murmur2", "crc32")]
    public async Task Keys_land_where_librdkafka_puts_them(string hash, string other)
    {
        string[] keys = [.. Enumerable.Range(0, 30).Select(i => $"customer-{i}ü")];
        byte[] lines = Utf8(string.Join('\n', keys.Select(key => $$"""{"key":"{{key}}","value":""}""")));
        (string named, string overruled) =
            (await TopicAsync(7, $"streamhouse.partitioner={hash}"), await TopicAsync(7, $"streamhouse.partitioner={other}"));
        Confluent.Kafka.ProducerConfig config =
            new() { BootstrapServers = Server.Kafka, Partitioner = hash == "crc32" ? null : Confluent.Kafka.Partitioner.Murmur2 };
        using Confluent.Kafka.IProducer<string, string> kafka = new Confluent.Kafka.ProducerBuilder<string, string>(config).Build();
        var expected = (await Task.WhenAll(keys.Select(key => kafka.ProduceAsync(named, new() { Key = key }))))
            .Select(r => $"{r.Key} {r.Partition.Value}").ToList();

        await PipeAsync(lines, "produce", named, "-i", "json");
        await PostAsync($"/v1/topics/{named}/records", lines);
        await PipeAsync(lines, "produce", overruled, "-i", "json", "--partitioner", hash);
        await PostAsync($"/v1/topics/{overruled}/records?partitioner={hash}", lines);

        (await PlacesAsync(named)).ShouldBe([.. expected, .. expected, .. expected], ignoreOrder: true);
        (await PlacesAsync(overruled)).ShouldBe([.. expected, .. expected], ignoreOrder: true);

        async Task<string[]> PlacesAsync(string topic) => (await RunAsync("consume", topic, "-o", "template={{ key }} {{ partition }}")).Lines;
    }
}
