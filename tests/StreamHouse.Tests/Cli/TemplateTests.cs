using System.Text;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Tests.Cli;

public sealed class TemplateTests
{
    private const string Order = """{"id":7,"note":null,"field":"id","lines":[{"price":1.50},{"price":2}],"paid":true}""" + "\n";

    [Theory]
    [InlineData(@"{{ id }}\t{{ note }}{{ paid }}", Order, "7\ttrue\n")]
    [InlineData("{% for line in lines %}{{ line.price }} {% endfor %}", Order, "1.5 2 \n")]
    [InlineData("{{ Id }}{{ id }}", Order, "77\n")]
    [InlineData("{{ self[field] }}", Order, "7\n")]
    [InlineData("{% if id > 1 %}{{ id }}{% endif %}", "[{\"id\":1},\n{\"id\":2}]\n", "2\n")]
    [InlineData("{{ value }}", "[\"a\", 3]\n", "a\n3\n")]
    public void Template_gets_the_fields_of_documents_that_arrive_in_pieces(string template, string json, string expected)
    {
        using MemoryStream lines = new();
        using TemplatedOutput output = new(lines, new OutputTemplate(template), isTerminal: false);

        foreach (byte[] piece in Encoding.UTF8.GetBytes(json).Chunk(5))
        {
            output.Write(piece);
        }

        Encoding.UTF8.GetString(lines.ToArray()).ShouldBe(expected);
    }

    [Fact]
    public void Fields_that_the_template_does_not_name_are_not_converted()
    {
        const int NoteChars = 100_000;
        byte[] json = Encoding.UTF8.GetBytes($$"""{"id":7,"note":"{{new string('x', NoteChars)}}"}""");
        OutputTemplate template = new("{{ id }}");

        Allocations.Of(() => template.Write(json, TextWriter.Null, isTerminal: false)).ShouldBeLessThan(NoteChars);
    }
}
