using StreamHouse.ApplyFiles;
using StreamHouse.Hosting.Applying;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Applying;

public sealed class FileMistakeTests
{
    private const string Topic = "topics:\n  - name: a\n";
    private const string Schema = "schemas:\n- subject: a\n  type: json\n  schema:\n    const: ";

    [Theory]
    [InlineData("# nothing\n", 1, "empty")]
    [InlineData("- name: a", 1, "sections")]
    [InlineData("topic: []", 1, "Did you mean 'topics'?")]
    [InlineData("topics:\n  name: a", 1, "needs a list")]
    [InlineData("topics:\n\t- name: a", 2, "tab")]
    [InlineData(Topic + "\tpartitions: 3", 3, "tab")]
    [InlineData(Topic + "    \tpartitions: 3", 3, "tab")]
    [InlineData("topics:\n\u00A0\u00A0- name: a", 2, "no-break space")]
    [InlineData("\uFEFFtopics:\r\n  - name: a\r\n    partition: 3\r\n", 3, "Did you mean 'partitions'?")]
    [InlineData("# a\nsettings:\n\tbalance: off\n\tnum.partitions: 2", 3, "tab")]
    [InlineData("settings:\n  balance:\u00A0off\n  num.partitions: 2", 2, "no-break space")]
    [InlineData(Topic + "\u00A0\u00A0\u00A0\u00A0partitions: 3", 3, "no-break space (U+00A0)")]
    [InlineData(Topic + "    partitions:\u00A03\n  - name: b", 3, "no-break space")]
    [InlineData(Topic + "    partitions: 3\n     \u00A0durability: object", 4, "no-break space")]
    [InlineData(Topic + "  -\u00A0name: b", 3, "no-break space")]
    [InlineData(Topic + "\u00A0\n  - name: b", 3, "no-break space")]
    [InlineData(Topic + "\n\n      \u00A0# a note\n", 5, "no-break space")]
    [InlineData("topics:\n  - name:\u00A0a\n    partitions: 3", 2, "no-break space")]
    [InlineData("topics:\u00A0\n  - name: a", 1, "no-break space")]
    [InlineData("# a\u00A0note\ntopics:\n\u202F\u202F- name: a", 3, "no-break space (U+202F)")]
    [InlineData(Topic + "\u3000\u3000partitions: 3", 3, "typographic space")]
    [InlineData("{\"topics\": [\n\u00A0{\"name\": \"a\"}]}", 2, "no-break space")]
    [InlineData(Topic + "    settings: {cleanup.policy: Compact}", 3, "Capital letters matter: write 'compact'.")]
    [InlineData(Topic + "    settings: {cleanup.policy: [compact, DELETE]}", 3, "write 'compact,delete'")]
    [InlineData(Topic + "    settings: {message.timestamp.type: logappendtime}", 3, "write 'LogAppendTime'")]
    [InlineData("queues: [{topic: a, group: g, settings: {share.auto.offset.reset: Earliest}}]", 1, "write 'earliest'")]
    [InlineData("```yaml\ntopics: []\n```", 1, "Markdown")]
    [InlineData(Topic + "    partitions: 010", 3, "octal")]
    [InlineData(Topic + "    partitions: 1.000", 3, "whole number")]
    [InlineData(Topic + "    partitions: no", 3, "whole number")]
    [InlineData(Topic + "    partitions:", 3, "no value")]
    [InlineData(Topic + "    partitions: {{ count }}", 3, "template")]
    [InlineData(Topic + "    name: b", 3, "also in line 2")]
    [InlineData(Topic + "  - name: a", 3, "also in line 2")]
    [InlineData(Topic + "  - partitions: 1", 3, "needs the key name")]
    [InlineData(Topic + "    settings:\n      retention.sm: 3d", 4, "Did you mean 'retention.ms'?")]
    [InlineData(Topic + "    settings:\n      retention.bytes: 3G", 4, "ambiguous")]
    [InlineData(Topic + "---\nqueues: []", 4, "second document")]
    [InlineData("topics: &a [*a]", 1, "no anchor")]
    [InlineData("topics: !include other.yaml", 1, "tag")]
    [InlineData("rights:\n  - user: *\n    topic: a", 2, "quotes")]
    [InlineData("rights:\n  - {user: *, allow: read, topic: a}", 2, "quotes")]
    [InlineData("rights:\n  - {user: a, allow: read, topic: *}", 2, "quotes")]
    [InlineData(Schema + "010", 5, "no number of JSON")]
    [InlineData(Schema + "0x10", 5, "no number of JSON")]
    [InlineData(Schema + "1_000", 5, "no number of JSON")]
    [InlineData(Schema + "+5", 5, "no number of JSON")]
    [InlineData(Schema + ".5", 5, "no number of JSON")]
    [InlineData("rights: [{user: “a”, deny: read, topic: a}]", 1, "typographic")]
    [InlineData("rights: [{user: a, deny: read, topic: a*}]", 1, "prefix")]
    [InlineData("rights: [{user: a, deny: read, topic: a, host: office}]", 1, "IP address")]
    [InlineData("rights: [{user: a, allow: reed, topic: a}]", 1, "Did you mean 'read'?")]
    [InlineData("quotas: [{ip: '*', producer_byte_rate: 1MB}]", 1, "connection_creation_rate")]
    [InlineData("mirrors: [{pattern: '(', link: east}]", 1, "regular expression")]
    [InlineData("schemas: [{subject: a, file: a.avsc}]", 1, "not sent")]
    [InlineData("{\"topics\": [\n{\"name\": \"a\",\n\"name\": \"b\"}]}", 3, "also in line 2")]
    [InlineData("{\"topics\": [\n{\"name\" \"a\"}]}", 2, "not valid JSON")]
    public void Mistake_has_its_line_and_cause(string text, int line, string cause)
    {
        string found = MistakesOf(text).ShouldHaveSingleItem();

        found.ShouldStartWith($"{line}: ");
        found.ShouldContain(cause);
    }

    [Fact]
    public void Each_unknown_key_of_an_entry_is_named() => MistakesOf(Topic + "    partitons: 3\n    retention.ms: 3d").ShouldBe(
        ["3: There is no key 'partitons' here. Did you mean 'partitions'?", "4: There is no key 'retention.ms' here. Move it under 'settings'."]);

    [Fact]
    public void No_break_space_inside_a_text_or_a_comment_is_no_mistake() => MistakesOf("# a\u00A0note\n" + Schema + "10\u00A0km").ShouldBeEmpty();

    [Fact]
    public void Files_beyond_the_limits_are_refused()
    {
        IEnumerable<string> levels = Enumerable.Range(1, 40).Select(i => $"x-{i}: &a{i} [*a{i - 1}, *a{i - 1}, *a{i - 1}]\n");

        MistakesOf("x-0: &a0 text\n" + string.Concat(levels)).Single().ShouldContain("aliases");
        MistakesOf("topics: " + new string('[', 100_000)).Single().ShouldContain("64 levels");
        MistakesOf("{\"topics\": " + new string('[', 100_000)).Single().ShouldContain("64");
        MistakesOf(new string('#', ApplyFile.BytesMax + 1)).Single().ShouldContain("4 MiB");
        MistakesOf("topics:\n" + string.Concat(Enumerable.Repeat("- wrong\n", 1000))).Length.ShouldBe(100);
    }

    [Fact]
    public void Damaged_file_is_read_or_refused_with_a_line()
    {
        const string Marks = "[]{}:,-&*!|>'\"%@#?\\\t\n \u0001";
        string sample = File.ReadAllText(Repository.PathOf("tests/StreamHouse.Tests/Applying/streams.yaml"));
        Random random = new(1);
        for (int round = 0; round < (Tier.IsLong ? 50_000 : 300); round++)
        {
            string damaged = sample.Insert(random.Next(sample.Length), random.GetString(Marks, random.Next(1, 4)));
            damaged = round % 3 == 0 ? damaged[..random.Next(damaged.Length)] : damaged;

            MistakesOf(damaged).Any(mistake => mistake.StartsWith('0')).ShouldBeFalse(damaged);
        }
    }

    private static string[] MistakesOf(string text) =>
        [.. new Declaration(new ApplyFile(text, new Dictionary<string, string>())).Mistakes.Select(m => $"{m.Place.Line}: {m.Message}")];
}
